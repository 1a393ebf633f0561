---
# Saves the data in artifacts/ first. Keeps the collected logs there, and the tools, which `make clean` deletes.
- name: Remove the lab
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: destroy
  vars: {lab_step: destroy}
  tasks:
    - name: Select the target
      ansible.builtin.import_tasks: tasks/target.yml

    - name: Check that the lab is not a kind cluster in a stopped Docker
      ansible.builtin.assert:
        that: (kind_cluster_build_dir ~ "/kind.yaml") is not exists
        fail_msg: >-
          The lab is a kind cluster, which cannot be removed without Docker. Make `docker version` work, then try
          again.
        quiet: true
      when: lab_platform_asked == "auto" and lab_platform_used == "local"

    - name: Back up the local nodes' data  # now, because a failure must delete nothing
      ansible.builtin.include_role:
        name: ../../roles/last_backup
      vars:
        last_backup_local_dir: "{{ lab_local_dir }}"
      when: lab_platform_used != "kubernetes" and lab_local_dir is exists

    # These two delete first, because they refuse to remove what is not the lab's, or what they cannot save.
    - name: Remove the cluster
      ansible.builtin.import_role:
        name: ../../roles/kind_cluster
        tasks_from: remove
      when: lab_platform_used == "kind"

    - name: Remove the release
      ansible.builtin.import_role:
        name: ../../roles/raft_release
        tasks_from: clear
      when: lab_platform_used == "kubernetes"

    - name: Stop the local nodes
      ansible.builtin.import_role:
        name: ../../roles/local_cluster
        tasks_from: stop
      when: lab_platform_used != "kubernetes"

    - name: Remove the images
      ansible.builtin.import_role:
        name: ../../roles/images
        tasks_from: remove
      when: lab_platform_used != "local"

    - name: Delete the generated files
      ansible.builtin.file:
        path: "{{ lab_build_dir }}/{{ item }}"
        state: absent
      # A lab on this machine outlives the removal of one on another cluster.
      loop: "{{ ['wheelhouse', 'lib'] + ([] if lab_platform_used == 'kubernetes' else ['local', 'kind.yaml']) }}"

    - name: Remove the registry  # after the cluster, because its label identifies the lab's owner
      ansible.builtin.import_role:
        name: ../../roles/registry
        tasks_from: remove
      when: lab_platform_used == "kind"

    - name: Remove kind's network
      ansible.builtin.import_role:
        name: ../../roles/kind_cluster
        tasks_from: remove_network
      when: lab_platform_used == "kind"

    - name: List the labs whose directory is not visible
      ansible.builtin.import_role:
        name: ../../roles/lab_platform
        tasks_from: name_abandoned
      when: lab_platform_used == "kind"

    - name: Describe the change
      ansible.builtin.debug:
        msg: "Would remove the lab's nodes, data and images on {{ lab_platform_used }}."
      changed_when: true
      when: ansible_check_mode
