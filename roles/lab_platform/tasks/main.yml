---
- name: Check the settings  # filter_plugins/lab_platform_settings.py has the rules
  ansible.builtin.fail:
    msg: "{{ lab_platform_errors | first }}"
  when: lab_platform_errors | length > 0
  vars:
    lab_platform_errors: "{{ lab_platform_settings | lab_platform_errors }}"
    lab_platform_settings:
      platform: "{{ lab_platform_asked }}"
      nodes: "{{ lab_platform_nodes }}"
      workers: "{{ lab_platform_workers }}"
      converge: "{{ lab_platform_converge }}"
      run_id: "{{ lab_platform_run_id }}"
      chart_values: "{{ lab_platform_chart_values }}"
      kube_context: "{{ lab_platform_kube_context }}"
      registry: "{{ lab_platform_kube_registry }}"
      raft: "{{ lab_platform_raft }}"
      server: "{{ lab_platform_server }}"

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
    lab_platform_context: "{{ lab_platform_addresses.context }}"
    lab_platform_registry: "{{ lab_platform_addresses.registry }}"
    lab_platform_registry_inside: "{{ lab_platform_addresses.registry_inside }}"
  vars:
    lab_platform_addresses: >-
      {{ lab_platform_used | lab_platform_addresses(cluster=lab_platform_cluster, port=lab_platform_port,
           kube_context=lab_platform_kube_context, kube_registry=lab_platform_kube_registry) }}

- name: Explain the platform
  ansible.builtin.debug:
    msg: The lab uses local processes instead of kind, because {{ lab_platform_engine_error }}.
  when: lab_platform_asked == "auto" and lab_platform_used == "local"
