---
- name: Uninstall the release
  ansible.builtin.command:
    argv: "{{ lab.helm + ['uninstall', lab.release, '--ignore-not-found'] + teardown_wait }}"
  changed_when: true

- name: Delete the objects that Helm keeps  # volumes, keys, and the remains of interrupted hooks
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['delete', teardown_kinds, teardown_selector] + teardown_wait }}"
  changed_when: true
  vars:
    teardown_kinds: jobs,pods,persistentvolumeclaims,secrets,rolebindings,roles,serviceaccounts
    teardown_selector: --selector=app.kubernetes.io/instance={{ lab.release }}

- name: Delete the namespace that the lab has created
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['delete', 'namespace', lab.namespace] + teardown_wait }}"
  changed_when: true
  when: lab.teardown.namespace

- name: Give back the user's namespace
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['annotate', 'namespace', lab.namespace, 'raft-zmq/checkout-'] }}"
  changed_when: true
  when: not lab.teardown.namespace
