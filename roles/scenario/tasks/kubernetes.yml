---
- name: Enable the client  # with the current values of the release
  ansible.builtin.command:
    argv: "{{ scenario_helm + ['upgrade', scenario_release, scenario_chart] + scenario_options }}"
  changed_when: true
  vars:
    scenario_options: [--reset-then-reuse-values, --set=client.enabled=true, --no-hooks]

- name: Start the client  # Helm would wait for this hook until its timeout, even if the image is missing
  ansible.builtin.shell:
    cmd: |
      set -o pipefail
      {{ scenario_helm | map('quote') | join(' ') }} get hooks {{ scenario_release | quote }} |
        {{ scenario_kubectl | map('quote') | join(' ') }} create --filename=- \
          --selector=app.kubernetes.io/component=client
    executable: bash
  register: scenario_started
  # A workload or benchmark in client.args is not a hook, so the upgrade has already started it.
  failed_when: scenario_started.rc != 0 and "no objects passed" not in scenario_started.stderr
  changed_when: true

- name: Wait until the client exits or fails to start
  ansible.builtin.command:
    argv: "{{ scenario_kubectl + ['get', 'pod', 'client', '--output=json'] }}"
  register: scenario_pod
  until: scenario_phase in ['Succeeded', 'Failed'] or scenario_obstacle | length > 0
  retries: "{{ scenario_timeout_s | int }}"
  delay: 1
  changed_when: false
  failed_when: false
  vars: &pod
    scenario_status: "{{ (scenario_pod.stdout | default('{}', true) | from_json).status | default({}) }}"
    scenario_phase: "{{ scenario_status.phase | default('') }}"
    scenario_obstacle: "{{ scenario_status | scenario_start_errors }}"

- name: Read the client's output
  ansible.builtin.command:
    argv: "{{ scenario_kubectl + ['logs', 'client', '--container=client'] }}"
  register: scenario_log
  changed_when: false
  failed_when: false

- name: Store the result
  ansible.builtin.set_fact:
    scenario_output: "{{ scenario_log.stdout }}\n{{ scenario_log.stderr }}"
    scenario_client_failure: >-
      {{ '' if scenario_phase == 'Succeeded' else
         'The client pod did not succeed: ' ~ (scenario_obstacle or scenario_phase or 'no pod') ~
         '. For details, run `kubectl logs client` and `kubectl describe pod client`.' }}
  vars: *pod
