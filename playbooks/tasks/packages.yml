---
# Ends the run if lab_later_steps need a package that this Ansible lacks. These tasks only read.
# filter_plugins/lab_packages.py lists the steps that need none.
- name: Find the lab
  ansible.builtin.import_tasks: platform.yml
  when: lab_later_steps | intersect(['preflight', 'cluster', 'build']) | length > 0

- name: Find the previous run's cluster
  ansible.builtin.include_role:
    name: ../../roles/kind_cluster
    tasks_from: find
  when: "'cluster' in lab_later_steps and lab_platform_used == 'kind' and kind_cluster_configured is not defined"

- name: Look for the images
  ansible.builtin.include_role:
    name: ../../roles/images
    tasks_from: check
  when: "'build' in lab_later_steps and lab_platform_used != 'local' and lab_raft == ''"

- name: Check that this Ansible has the lab's packages
  ansible.builtin.fail:
    msg: >-
      This Ansible runs with {{ ansible_playbook_python }}, which lacks the lab's packages
      ({{ lab_missing | join(', ') }}). Run `make .venv && source .venv/bin/activate` in {{ lab_root }}, and try again.
  when: lab_missing | length > 0
  vars:
    lab_missing: >-
      {{ lab_later_steps | lab_missing_packages(
           is_local=lab_platform_used | default('') == 'local',
           replaces_cluster=kind_cluster_plan | default('') == 'replace',
           has_images=images_found.rc | default(1) == 0,
           has_own_raft=lab_raft != '') }}
