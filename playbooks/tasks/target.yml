---
# Every playbook starts here, because each can run alone or be imported with its own settings.
# filter_plugins/lab_target.py decides where it acts. These tasks check that before anything is changed.
- name: Skip a step of site.yml that local nodes do not need  # its preflight has checked the same settings
  ansible.builtin.meta: end_host
  when:
    - lab_step in ["cluster", "build"] and lab_step not in ansible_run_tags
    - "'preflight' in lab_later_steps and lab_platform_used == 'local'"

- name: Check whether the run needs a package that this Ansible lacks
  ansible.builtin.include_tasks: packages.yml
  when: lab_later_steps | lab_missing_packages | length > 0

- name: Check that a cluster which the run names is its target
  ansible.builtin.include_tasks: named_cluster.yml
  when:
    - kube_context is defined or lab_kube_context is truthy
    - lab_step not in ["publish", "simulate"]  # they use no cluster

- name: Hide the previous run's result
  ansible.builtin.include_tasks: ../../roles/logs/tasks/hide_latest.yml
  when: (logs_artifacts_dir ~ '/latest') is link and lab_target_inputs | lab_outdates_result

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

- name: Stop if the lab has no cluster
  ansible.builtin.include_tasks: no_cluster.yml
  when:
    - not ansible_check_mode and lab_target_inputs | lab_lacks_cluster
    - lab_target[0] == lab_target_context  # a variable of the role may select another cluster

- name: Print the first target, and each new cluster or release
  ansible.builtin.include_tasks: announce.yml
  when: not lab_announced or lab_step not in ["simulate", "validate"] and not lab_announced.endswith(lab_description)

- name: Find the images of the current sources
  ansible.builtin.include_role:
    name: ../../roles/images
    tasks_from: find
  when: images_tag is not defined and lab_image_inputs | lab_needs_current_build
