---
# A lab is tied to its checkout's path, so a renamed checkout no longer owns its lab. That is indistinguishable from
# another user's private directory.
- name: List the labs whose directory is not visible
  ansible.builtin.debug:
    msg: >-
      These labs belong to directories that you cannot see: {{ lab_platform_abandoned | join(', ') }}. They may belong
      to another user. If you moved or deleted a lab's directory, remove the lab with `kind delete cluster --name LAB`
      and `docker rm --force --volumes LAB-registry`.
  when: lab_platform_abandoned | length > 0
  vars:
    lab_platform_abandoned: "{{ lab_platform_containers | lab_platform_abandoned_labs }}"
