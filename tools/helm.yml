---
# For `make helm`. Our own machines may reach only package registries, so this also tries conda-forge.
# If Helm is not available, the tests of the chart say so.
- name: Find Helm for the tests
  hosts: localhost
  gather_facts: false
  environment: "{{ lab.environment | default({}) }}"
  roles:
    - role: decide
      decide_step: tools
  tasks:
    - name: Install Helm
      when: lab.tools | selectattr('name', 'eq', 'helm') | length > 0
      vars:
        tools_tool: "{{ lab.tools | selectattr('name', 'eq', 'helm') | first }}"
      block:
        - name: Download it as the lab does
          ansible.builtin.include_role:
            name: tools
            tasks_from: install
      rescue:
        - name: Install any suitable release from conda-forge, which lacks some
          ansible.builtin.shell:
            cmd: |
              set -e
              conda=$(command -v micromamba || command -v mamba || command -v conda)
              "$conda" create --yes --quiet --prefix="$PWD/conda-helm" --override-channels --channel=conda-forge \
                'kubernetes-helm>={{ tools_tool.at_least }},<{{ tools_tool.version.split(".")[0] | int + 1 }}'
              ln -sf conda-helm/bin/helm helm
            chdir: "{{ lab.tools_dir }}"
          register: from_conda
          changed_when: from_conda.rc == 0
          failed_when: false

        - name: Report the missing tool
          ansible.builtin.debug:
            msg: "{{ ansible_failed_result.msg }} conda-forge did not provide it either. {{ from_conda.stderr }}"
          when: from_conda.rc != 0
