---
# `helm upgrade` always creates a revision, so the role runs it only if the values, the chart or the objects differ.
- name: Read the values of the release
  ansible.builtin.command:
    argv: "{{ raft_release_helm + ['get', 'values', raft_release_name, '--output=json'] }}"
  register: raft_release_found
  changed_when: false
  failed_when: raft_release_found.rc != 0 and 'not found' not in raft_release_found.stderr
  check_mode: false

# The first pipeline fails unless the deployed revision has this chart's hash.
# The second fails if the live objects differ from that revision's manifest.
# The loop fails if the nodes' Secret is missing, which is in no manifest.
- name: Compare the chart and the objects  # without the client and the Jobs, which run only once
  ansible.builtin.shell:
    cmd: |
      set -eo pipefail
      {{ raft_release_helm | map('quote') | join(' ') }} list --deployed --short --selector={{ raft_release_label }} |
        grep -Fx {{ raft_release_name | quote }}
      {{ raft_release_helm | map('quote') | join(' ') }} get manifest {{ raft_release_name | quote }} |
        {{ raft_release_kubectl | map('quote') | join(' ') }} diff --filename=- \
          --selector='app.kubernetes.io/component notin (client, init, keygen)'
      for name in $({{ raft_release_kubectl | map('quote') | join(' ') }} get statefulsets \
          --selector=app.kubernetes.io/instance={{ raft_release_name | quote }} \
          --output='jsonpath={..sources[?(@.secret.items)].secret.name}'); do
        {{ raft_release_kubectl | map('quote') | join(' ') }} get secret "$name"
      done
    executable: bash
  environment:
    KUBECTL_EXTERNAL_DIFF: ""
  register: raft_release_compared
  changed_when: false
  failed_when: false
  check_mode: false
  when: raft_release_found.rc == 0

- name: Decide whether the release is up to date
  ansible.builtin.set_fact:
    raft_release_is_current: >-
      {{ raft_release_found.rc == 0 and raft_release_compared.rc == 0
         and raft_release_found.stdout | from_json | default({}, true) | combine(raft_release_fixed, recursive=true)
             == raft_release_chart_values }}
