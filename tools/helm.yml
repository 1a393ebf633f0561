---
# For `make helm`. If Helm is not available, the tests of the chart say so.
- name: Find Helm for the tests
  hosts: localhost
  gather_facts: false
  environment: "{{ lab_environment }}"
  tasks:
    - name: Install Helm without compiling it
      ansible.builtin.import_role:
        name: tools
      vars:
        tools_only: [helm]
        tools_compile: false
