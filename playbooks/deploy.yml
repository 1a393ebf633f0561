---
# Replaces the nodes and their data or, with lab_converge, keeps the data and changes only what differs.
- name: Start the nodes
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab.environment | default({}) }}"
  tags: deploy
  roles:
    - role: ../../roles/decide  # sets `lab`, or stops before the first change
      decide_step: deploy
    - role: ../../roles/teardown  # saves the old nodes' data and deletes them, unless they are kept
    - role: ../../roles/namespace  # creates the lab's namespace, or marks an existing one as this checkout's
      when: lab.platform != "local"
    - role: ../../roles/raft_release  # installs the chart
      when: lab.platform != "local"
    - role: ../../roles/local_cluster  # starts processes on this machine
      when: lab.platform == "local"
  post_tasks:
    - name: Link artifacts/latest to the run in which these nodes have passed
      ansible.builtin.file:
        src: "{{ lab.deployment.passed_run }}"
        dest: "{{ lab.latest_link }}"
        state: link
        follow: false
      changed_when: false
      when: lab.deployment.passed_run != ""
