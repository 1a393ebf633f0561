---
- name: Check the owner of the namespace
  ansible.builtin.import_tasks: check_owner.yml

- name: Create the lab's namespace
  ansible.builtin.command:
    argv: "{{ raft_release_kubectl + ['create', '--filename=-'] }}"
    stdin: "{{ raft_release_space | to_json }}"
  changed_when: true
  when: not raft_release_exists
  vars:
    raft_release_space:
      apiVersion: v1
      kind: Namespace
      metadata:
        name: "{{ raft_release_namespace }}"
        labels: {managed-by: "{{ raft_release_owner }}"}
        annotations: {raft-zmq/checkout: "{{ raft_release_checkout }}"}

- name: Claim an existing namespace for this checkout
  ansible.builtin.command:
    argv: "{{ raft_release_kubectl + ['annotate', 'namespace', raft_release_namespace] + raft_release_mark }}"
  changed_when: true
  when: raft_release_exists and raft_release_user != raft_release_checkout
  vars:
    raft_release_mark: [--overwrite, "raft-zmq/checkout={{ raft_release_checkout }}"]
