---
- name: List the containers on kind's network  # including stopped ones, which may restart
  ansible.builtin.command:
    argv: [docker, ps, --all, --quiet, --filter=network=kind]
  register: destroy_network_users
  changed_when: false

- name: Remove the unused network  # kind recreates it when necessary
  ansible.builtin.command:
    argv: [docker, network, rm, kind]
  register: destroy_network
  changed_when: destroy_network.rc == 0
  failed_when: destroy_network.rc != 0 and destroy_network.stderr is not search('(?i)no such network|not found')
  when: destroy_network_users.stdout == ""
