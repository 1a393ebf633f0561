---
# The lab runs on this machine, as you. In its playbooks, these variables outrank any inventory.
ansible_connection: local
ansible_become: false
ansible_pipelining: true
ansible_python_interpreter: "{{ ansible_playbook_python }}"
