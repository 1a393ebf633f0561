---
# Every playbook starts here. inventory/group_vars/lab/target.yml decides where it acts, and these tasks check that.
# They run in each play, because each import of a playbook can have its own settings.
- name: Skip a step of site.yml that local nodes do not need  # its preflight has checked the same settings
  ansible.builtin.meta: end_host
  when:
    - lab_step in ["cluster", "build"] and lab_step not in ansible_run_tags
    - "'preflight' in lab_later_steps and lab_platform_used == 'local'"

# Even a skipped task takes time, so lab_due lists the files in order, each with the condition under which it runs.
- name: Check the request, and find the lab
  ansible.builtin.include_tasks: "{{ lab_file }}"
  loop: &due "{{ lab_due.items() | selectattr(1) | map('first') }}"
  loop_control: {loop_var: lab_file}
  vars:
    lab_due:
      packages.yml: "{{ lab_later_steps | lab_missing_packages }}"
      named_cluster.yml: >-  # these two steps use no cluster
        {{ (kube_context is defined or lab_kube_context) and lab_step not in ['publish', 'simulate'] }}
      # The step after `simulate` may still reject the name.
      ../../roles/logs/tasks/hide_latest.yml: >-
        {{ (logs_artifacts_dir ~ '/latest') is link and lab_outdates_result
           and not (lab_step == 'simulate' and lab_named_contexts) }}
      settings.yml: "{{ query('lab_ignored_settings') }}"
      platform.yml: "{{ lab_must_be_found }}"
    lab_outdates_result: >-
      {{ lab_later_steps | intersect(['deploy', 'scenario'])
         or ['simulate', 'collect_logs'] is subset(lab_later_steps) }}

# Ansible validates the arguments of an imported role even if --tags omits its play, and they depend on the platform.
- name: Skip a step that --tags omits
  ansible.builtin.meta: end_host
  when: not lab_is_found and lab_is_needed
  tags: always

- name: Check that the target exists, print it, and find its images
  ansible.builtin.include_tasks: "{{ lab_file }}"
  loop: *due
  loop_control: {loop_var: lab_file}
  vars:
    lab_due:
      no_cluster.yml: >-
        {{ lab_step in lab_release_steps and not ansible_check_mode
           and (lab_lacks_kind_cluster or lab_lacks_local_nodes) and lab_target[0] == lab_target_context }}
      announce.yml: >-
        {{ not lab_announced
           or lab_step not in ['simulate', 'validate'] and not lab_announced.endswith(lab_description) }}
      images.yml: "{{ images_tag is not defined and lab_needs_current_build }}"
    lab_lacks_kind_cluster: "{{ lab_target_platform == 'kind' and not lab_has_kind_cluster }}"
    lab_lacks_local_nodes: >-  # a restore creates them
      {{ lab_target_platform == 'local' and lab_platform_asked == 'auto' and not lab_has_local_nodes
         and lab_step != 'restore' }}
