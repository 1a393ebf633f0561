---
simulate_background: ["{{ ansible_playbook_python }}", "{{ role_path }}/files/background.py"]
