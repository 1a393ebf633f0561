---
- name: Check the settings  # in one task, because each playbook pays for every task here
  ansible.builtin.fail:
    msg: "{{ (lab_platform_rules | rejectattr('holds') | first).error }}"
  when: lab_platform_rules | rejectattr('holds') | length > 0
  vars:
    lab_platform_rules:
      - holds: "{{ lab_platform_asked in ['auto', 'kind', 'kubernetes', 'local'] }}"
        error: >-
          lab_platform: expected auto, kind, kubernetes or local, found '{{ lab_platform_asked }}'.
          Set LAB_PLATFORM in the environment or use -e lab_platform=….
      - holds: "{{ lab_platform_nodes | string is match('^[1-9][0-9]?$') }}"
        error: "lab_nodes: expected a whole number from 1 to 99, found '{{ lab_platform_nodes }}'."
      - holds: "{{ lab_platform_workers | string is match('^[0-9]$') }}"
        error: "lab_cluster_workers: expected a whole number from 0 to 9, found '{{ lab_platform_workers }}'."
      # A typo must not delete the data.
      - holds: "{{ lab_platform_converge | string | lower in ['true', 'yes', '1', 'false', 'no', '0'] }}"
        error: "lab_converge: expected true or false, found '{{ lab_platform_converge }}'."
      - holds: "{{ lab_platform_run_id is match('^[A-Za-z0-9][A-Za-z0-9._-]*$') and lab_platform_run_id != 'latest' }}"
        error: >-
          lab_run_id: expected letters, digits, '.', '_' and '-', and not 'latest', which refers to the most recent run,
          found '{{ lab_platform_run_id }}'. If you omit lab_run_id, the current time is used.
      - holds: "{{ lab_platform_chart_values is mapping }}"
        error: >-
          lab_chart_values: expected a mapping as in chart/values.yaml or a file with one, found
          '{{ lab_platform_chart_values }}'. Example: -e '{"lab_chart_values": {"storage": {"size": "4Gi"}}}'.
      # The lab waits for the pod `client`.
      - holds: "{{ lab_platform_chart_values.client.name | default('client', true) == 'client' }}"
        error: >-
          lab_chart_values: expected client.name to be client, found '{{ lab_platform_chart_values.client.name }}'.
          Remove client.name, or install the chart with helm.
      - holds: "{{ lab_platform_asked != 'kubernetes' or lab_platform_kube_context and lab_platform_kube_registry }}"
        error: >-
          lab_platform kubernetes: expected lab_kube_context and lab_registry, found '{{ lab_platform_kube_context }}'
          and '{{ lab_platform_kube_registry }}'. Set them in inventory/group_vars/lab/lab.yml: a context from `kubectl
          config get-contexts`, and a registry that the cluster can pull from.
      - holds: "{{ lab_platform_raft == '' or lab_platform_raft is file }}"
        error: "RAFT: expected a Python file or a program, but there is no file '{{ lab_platform_raft }}'."
      - holds: "{{ lab_platform_server == '' or lab_platform_server is file }}"
        error: >-
          SERVER: expected a file created by `raftlab server new`, but there is no file '{{ lab_platform_server }}'.

- name: Check whether a container engine is running
  ansible.builtin.command:
    argv: [docker, version, --format, "{{ '{{.Server.Arch}}' }}"]
  register: lab_platform_engine
  changed_when: false
  failed_when: false
  check_mode: false
  when: lab_platform_asked != "local"

- name: Keep the error of the container engine
  ansible.builtin.set_fact:
    lab_platform_engine_error: >-
      `docker version` failed: "{{ lab_platform_engine.stderr | default(lab_platform_silent_error, true) | trim }}"
  when: lab_platform_asked != "local" and lab_platform_engine.rc != 0
  vars:
    lab_platform_silent_error: >-
      {{ 'no executable docker on PATH' if lab_platform_engine.msg == 'Error executing command.'
         else 'exit code ' ~ lab_platform_engine.rc }}

- name: Check that the container engine is available
  ansible.builtin.assert:
    that: lab_platform_engine.rc == 0
    fail_msg: >-
      lab_platform {{ lab_platform_asked }}: expected a container engine, but
      {{ lab_platform_engine_error | default('') }}. Make that command work, or use LAB_PLATFORM=local.
    quiet: true
  when: lab_platform_asked in ["kind", "kubernetes"]

- name: Set the platform
  ansible.builtin.set_fact:
    lab_platform_used: "{{ lab_platform_detected if lab_platform_asked == 'auto' else lab_platform_asked }}"
    lab_platform_architecture: "{{ lab_platform_engine.stdout | default('') | trim }}"
    lab_platform_checked: "{{ lab_platform_inputs }}"
  vars:
    lab_platform_detected: "{{ 'kind' if lab_platform_engine.rc == 0 else 'local' }}"

# Each checkout has its own lab. The first one on a machine has the plain name, the second one the suffix -2, and so on.
# Each registry has its own port. Labels on its container store the checkout and the port.
- name: List the labs and kind clusters on this machine
  ansible.builtin.command:
    argv: [docker, ps, --all, "--format={{ lab_platform_columns }}"]
  register: lab_platform_listed
  changed_when: false
  check_mode: false
  when: lab_platform_used == "kind"
  vars:
    lab_platform_columns: >-
      {{ '{{.Names}}|{{.Label "io.x-k8s.kind.cluster"}}|{{.Label "raft-zmq.port"}}|{{.Label "raft-zmq.checkout"}}' }}

- name: Select the name and the port of this lab
  ansible.builtin.set_fact:
    lab_platform_cluster: "{{ lab_platform_lab.name }}"
    lab_platform_port: "{{ lab_platform_lab.port }}"
    lab_platform_has_cluster: "{{ lab_platform_containers | lab_platform_has_cluster(lab_platform_lab.name) }}"
  vars:
    lab_platform_lab: >-
      {{ lab_platform_containers
         | lab_platform_select_lab(lab_platform_checkout, lab_platform_cluster_name, lab_platform_registry_port) }}

- name: Name a cluster that has lost its registry
  ansible.builtin.debug:
    msg: >-
      This lab is {{ lab_platform_cluster }}. It leaves the kind cluster {{ lab_platform_cluster_name }} alone, because
      no registry shows who owns it. To delete that cluster and its data, run
      `kind delete cluster --name {{ lab_platform_cluster_name }}`.
  when: lab_platform_containers | lab_platform_lacks_registry(lab_platform_cluster_name)

- name: Set the addresses of the cluster and the registry
  ansible.builtin.set_fact:
    lab_platform_context: "{{ lab_platform_contexts[lab_platform_used] }}"
    lab_platform_registry: "{{ lab_platform_registries[lab_platform_used] }}"
    lab_platform_registry_inside: "{{ lab_platform_registries[lab_platform_used ~ '_inside'] }}"
  vars:
    lab_platform_contexts:
      kind: kind-{{ lab_platform_cluster }}
      kubernetes: "{{ lab_platform_kube_context }}"
      local: ""
    lab_platform_registries:
      kind: localhost:{{ lab_platform_port }}
      kind_inside: localhost:5001  # the chart's default, valid in every lab cluster
      kubernetes: "{{ lab_platform_kube_registry }}"
      kubernetes_inside: "{{ lab_platform_kube_registry }}"
      local: ""
      local_inside: ""

- name: Explain the platform
  ansible.builtin.debug:
    msg: The lab uses local processes instead of kind, because {{ lab_platform_engine_error }}.
  when: lab_platform_asked == "auto" and lab_platform_used == "local"
