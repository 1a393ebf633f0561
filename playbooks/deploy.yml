---
# Replaces the nodes and their data or, with lab_converge, keeps the data and changes only what differs.
- name: Start the nodes
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: deploy
  roles:
    - role: ../../roles/decide  # sets `lab`; ends the step on a refusal, with --check, or if it has no work
      decide_step: deploy
    - role: ../../roles/teardown  # saves the old nodes' data in artifacts/ and deletes them, if `lab` says so
    - role: ../../roles/namespace  # creates the lab's namespace, or marks an existing one as this checkout's
      when: lab.platform != "local"
    - role: ../../roles/raft_release  # installs the chart
      when: lab.platform != "local"
    - role: ../../roles/local_cluster  # starts processes on this machine
      when: lab.platform == "local"
  post_tasks:
    # `decide` removes the link artifacts/latest, because new nodes need a new verdict.
    - name: Put the link back if the nodes are unchanged and have passed before
      ansible.builtin.file:
        src: "{{ lab.valid_logs }}"
        dest: "{{ lab.latest_link }}"
        state: link
        follow: false
      changed_when: false
      when: lab.valid_logs != ""
