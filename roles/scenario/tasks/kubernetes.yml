---
- name: Enable the client  # with the current values of the release
  ansible.builtin.command:
    argv: "{{ lab.helm + ['upgrade', lab.release, lab.chart_dir] + scenario_options }}"
  changed_when: true
  vars:
    scenario_options: [--reset-then-reuse-values, --set=client.enabled=true, --no-hooks]

- name: Start the client  # Helm would wait for this hook until its timeout, even if the image is missing
  ansible.builtin.shell:
    cmd: |
      set -o pipefail
      {{ lab.helm | map('quote') | join(' ') }} get hooks {{ lab.release | quote }} |
        {{ lab.kubectl | map('quote') | join(' ') }} create --filename=- \
          --selector=app.kubernetes.io/component=client
    executable: bash
  register: scenario_started
  # A workload or benchmark in client.args is not a hook, so the upgrade has already started it.
  failed_when: scenario_started.rc != 0 and "no objects passed" not in scenario_started.stderr
  changed_when: true

- name: Wait until the client exits or fails to start
  ansible.builtin.command:
    argv:
      - "{{ ansible_playbook_python }}"
      - -m
      - raftlab.clusters.evidence.wait
      - client
      - --context={{ lab.context }}
      - --namespace={{ lab.namespace }}
      - --timeout-s={{ scenario_timeout_s }}
      - --verbosity={{ ansible_verbosity }}
  register: scenario_client
  changed_when: false
  failed_when: false
