---
# Installs the chart in one of two ways. By default, it replaces the previous release and deletes its data.
# With raft_release_converge, it keeps the data, and upgrades the release only if something differs.
- name: Check the values, unless an earlier play has  # included, because it sets raft_release_checked
  ansible.builtin.include_tasks: check_values.yml
  when: raft_release_checked | default([]) != raft_release_inputs

- name: Prepare the namespace  # a new cluster already has an empty one
  when: not raft_release_new_cluster
  block:
    - name: Remove the previous run's release
      ansible.builtin.include_tasks: clear.yml
      when: not raft_release_converge
      vars:
        raft_release_is_replaced: true

    - name: Create or claim the namespace
      ansible.builtin.include_tasks: namespace.yml

- name: Hash the chart  # for raft_release_label, by which a later run notices a changed chart
  ansible.builtin.find:
    paths: ["{{ raft_release_chart }}"]
    recurse: true
    get_checksum: true
  register: raft_release_files

- name: Tell later plays what is deployed, and whether it starts empty
  ansible.builtin.set_fact:
    raft_release_is_new: "{{ raft_release_new_cluster or not raft_release_converge }}"
    raft_release_digest: >-
      {{ [raft_release_helm, raft_release_name, raft_release_label, raft_release_chart_values]
         | to_json(sort_keys=true) | hash('sha256') }}

- name: Compare the release with the chart and the values  # sets raft_release_is_current
  ansible.builtin.include_tasks: compare.yml
  when: raft_release_converge and not raft_release_new_cluster

- name: Install or upgrade the release
  when: not raft_release_is_current | default(false)
  block:
    - name: Run Helm
      ansible.builtin.import_tasks: install.yml
      when: not ansible_check_mode

    - name: Describe the change
      ansible.builtin.debug:
        msg: >-
          Would {{ 'upgrade' if raft_release_found.rc | default(1) == 0 else 'install' }} the release {{
          raft_release_name }} in namespace {{ raft_release_namespace }}.
      changed_when: true
      when: ansible_check_mode

- name: Wait for the nodes  # also without a change, because an earlier run may have failed here
  ansible.builtin.import_tasks: wait.yml
  when: not ansible_check_mode
