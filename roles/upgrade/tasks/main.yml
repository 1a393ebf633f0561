---
- name: Read the images of the old pods
  ansible.builtin.command:
    argv: "{{ upgrade_list_images }}"
  register: upgrade_old_images
  changed_when: false
  failed_when: false  # they are only reported

- name: Replace the pods one at a time  # the chart rejects this while another node is missing
  ansible.builtin.command:
    argv: "{{ lab.helm + ['upgrade', lab.release, lab.chart_dir] + upgrade_options + lab.deployment.helm_options }}"
    stdin: "{{ lab.deployment.chart_values | to_json }}"
  changed_when: true
  when: not lab.deployment.is_up_to_date  # Helm would add a revision even without a change, and keeps only ten
  vars:
    upgrade_options: [--values=-, --wait, "{{ upgrade_timeout }}"]

- name: Wait until all nodes are ready  # an earlier upgrade may not have waited
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['rollout', 'status', 'statefulset/' ~ lab.statefulset.name, upgrade_timeout] }}"
  changed_when: false
  when: lab.deployment.is_up_to_date

- name: Read the images of the new pods
  ansible.builtin.command:
    argv: "{{ upgrade_list_images }}"
  register: upgrade_new_images
  changed_when: false
  failed_when: false

- name: Say which images run
  ansible.builtin.debug:
    msg: "{{ upgrade_new_images.stdout | upgrade_compare_images(upgrade_old_images.stdout) }}"
