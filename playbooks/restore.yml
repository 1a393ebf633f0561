---
# `-e backup=monday.backup -e lab_namespace=restored` restores the backup into a new cluster in that namespace.
- name: Restore a backup
  hosts: localhost
  gather_facts: false
  strategy: linear
  environment: "{{ lab_environment | default({}) }}"
  tags: restore
  tasks:
    - name: Load the settings
      ansible.builtin.import_tasks: tasks/settings.yml

    - name: Select the platform
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/lab_platform"
      when: lab_platform_used is not defined and kube_context is not defined

    - name: Find the images
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/images"
        tasks_from: find
      when: images_tag is not defined and lab_platform_used | default('') == "kind"

    - name: Restore a backup
      ansible.builtin.include_role:
        name: "{{ lab_roles }}/operations"
        tasks_from: restore
