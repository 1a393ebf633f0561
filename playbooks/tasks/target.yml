---
# Every playbook starts here. inventory/group_vars/lab/target.yml decides where it acts, and these tasks check that.
# They run in each play, because each import of a playbook can have its own settings.
- name: Check the packages  # a step needs the lab's, unless filter_plugins/lab_packages.py excuses it
  ansible.builtin.include_tasks: packages.yml
  when: lab_later_steps | lab_missing_packages | length > 0

- name: Check the cluster that this run names  # these two steps use no cluster
  ansible.builtin.include_tasks: named_cluster.yml
  when: (kube_context is defined or lab_kube_context is truthy) and lab_step not in ["publish", "simulate"]

- name: Hide the previous run's result
  ansible.builtin.import_role:
    name: ../../roles/logs
    tasks_from: hide_latest
  when:
    - >-
      'deploy' in lab_later_steps or 'scenario' in lab_later_steps
      or ['simulate', 'collect_logs'] is subset(lab_later_steps)
    - not (lab_step == "simulate" and lab_named_contexts)  # the next step may still reject the name

- name: Reject settings that would be ignored
  ansible.builtin.fail:
    msg: "{{ query('lab_ignored_settings') | join(' ') }}"
  when: query('lab_ignored_settings') | length > 0

- name: Find the lab
  ansible.builtin.import_tasks: platform.yml

# Ansible validates the arguments of an imported role even if --tags omits its play, and they depend on the platform.
- name: Skip a step that --tags omits
  ansible.builtin.meta: end_host
  when: not lab_is_found and lab_is_needed
  tags: always

- name: Suggest kubectl's context if the lab has no cluster
  ansible.builtin.include_tasks: no_cluster.yml
  when:
    - lab_step in lab_release_steps and not ansible_check_mode
    - lab_lacks_kind_cluster or lab_lacks_local_nodes and lab_step != "restore"  # which creates them
    - lab_target[0] == lab_target_context
  vars:
    lab_lacks_kind_cluster: "{{ lab_target_platform == 'kind' and not lab_has_kind_cluster }}"
    lab_lacks_local_nodes: >-
      {{ lab_target_platform == 'local' and lab_platform_asked == 'auto' and not lab_has_local_nodes }}

- name: Say where the playbook acts, unless an earlier one of this run has
  ansible.builtin.include_tasks: announce.yml
  when: not lab_announced or lab_step not in ["simulate", "validate"] and not lab_announced.endswith(lab_description)

- name: Find the images  # included, because it sets images_tag
  ansible.builtin.include_role:
    name: ../../roles/images
    tasks_from: find
  when: images_tag is not defined and lab_needs_current_build
