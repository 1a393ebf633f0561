---
# A packaged chart has its registry as a default. An upgrade keeps the user's values, but not the old defaults.
- name: Read the image in the user's values  # and no other value, because extraEnv may hold a password
  ansible.builtin.shell:
    cmd: |
      set -eo pipefail
      values=$({{ operations_helm | map('quote') | join(' ') }} get values {{ operations_release | quote }} -o json)
      printf %s "$values" | {{ ansible_playbook_python | quote }} -c \
        'import json, sys; print(json.dumps((json.load(sys.stdin) or {}).get("image", {})))'
    executable: bash
  register: operations_kept_image
  changed_when: false
  check_mode: false

- name: Check that the registry is reset only on request
  ansible.builtin.assert:
    that: >-
      operations_image.startswith(operations_unreachable_registry ~ '/')
      or operations_values.image.registry | default((operations_kept_image.stdout | from_json).registry)
         | default(operations_unreachable_registry) != operations_unreachable_registry
    fail_msg: >-
      The release {{ operations_release }} runs {{ operations_image }}, but this upgrade would reset image.registry to
      the lab's '{{ operations_unreachable_registry }}'. Nothing was changed. Run `helm upgrade` with a packaged chart.
      To name the images yourself, in this and all later upgrades, set image.registry and image.tag in lab_chart_values.
    quiet: true
