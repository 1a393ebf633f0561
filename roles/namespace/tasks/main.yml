---
# The label says that the lab may delete the namespace. The annotation keeps the labs of other checkouts out.
- name: Create the lab's namespace
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['create', '--filename=-'] }}"
    stdin: "{{ namespace_object | to_json }}"
  changed_when: true
  when: lab.namespace_needs == "create"
  vars:
    namespace_object:
      apiVersion: v1
      kind: Namespace
      metadata:
        name: "{{ lab.namespace }}"
        labels: {managed-by: "{{ lab.owner }}"}
        annotations: {raft-zmq/checkout: "{{ lab.checkout }}"}

- name: Claim an existing namespace for this checkout
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['annotate', 'namespace', lab.namespace, 'raft-zmq/checkout=' ~ lab.checkout] }}"
  changed_when: true
  when: lab.namespace_needs == "claim"
