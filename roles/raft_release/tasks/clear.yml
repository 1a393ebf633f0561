---
# Deletes the release with its volumes and keys. The namespace goes too, unless the user gave it (raft_release_given).
- name: Check the owner of the namespace
  ansible.builtin.import_tasks: check_owner.yml

- name: Clear the namespace
  when: raft_release_exists
  vars:
    raft_release_wait: ["--wait", "--timeout={{ raft_release_ready_timeout_s }}s"]
    raft_release_names: "{{ raft_release_listed.stdout.split() | unique }}"
  block:
    - name: List the Helm releases  # Helm stores each revision in a Secret
      ansible.builtin.command:
        argv: "{{ raft_release_kubectl + ['get', 'secrets', '--selector=owner=helm', raft_release_output] }}"
      register: raft_release_listed
      changed_when: false
      check_mode: false
      vars:
        raft_release_output: --output=jsonpath={.items[*].metadata.labels.name}

    - name: Back up the data
      ansible.builtin.include_role:
        name: ../../roles/last_backup
      vars:
        last_backup_context: "{{ raft_release_context }}"
        last_backup_namespace: "{{ raft_release_namespace }}"
        last_backup_release: "{{ raft_release_name if raft_release_given else '' }}"

    - name: Report what will be deleted
      ansible.builtin.debug:
        msg: >-
          {{ 'Would delete' if ansible_check_mode else 'Deleting' }}
          {{ raft_release_scope }}{{ ' To keep them, add `-e lab_converge=true`.' if raft_release_is_replaced else '' }}
      changed_when: ansible_check_mode
      vars:
        lab_show_at_once: true
        raft_release_scope: "{{ raft_release_only_release if raft_release_given else raft_release_whole_namespace }}"
        raft_release_only_release: >-
          the release {{ raft_release_name }} in namespace {{ raft_release_namespace }} with its volumes and keys.
        raft_release_whole_namespace: >-
          the namespace {{ raft_release_namespace }} with its volumes and keys.
          Helm releases: {{ raft_release_names | join(', ') or 'none' }}.

    - name: Remove the release
      ansible.builtin.command:
        argv: "{{ raft_release_helm + ['uninstall', raft_release_name, '--ignore-not-found'] + raft_release_wait }}"
      changed_when: raft_release_name in raft_release_names

    - name: Remove objects that Helm keeps  # volumes, keys, and the remains of interrupted hooks
      ansible.builtin.command:
        argv: "{{ raft_release_kubectl + ['delete', raft_release_kinds, raft_release_selector] + raft_release_wait }}"
      register: raft_release_deleted
      changed_when: raft_release_deleted.stdout is search(' deleted')
      vars:
        raft_release_kinds: jobs,pods,persistentvolumeclaims,secrets,rolebindings,roles,serviceaccounts
        raft_release_selector: --selector=app.kubernetes.io/instance={{ raft_release_name }}

    - name: Remove this checkout's annotation
      ansible.builtin.command:
        argv: "{{ raft_release_kubectl + ['annotate', 'namespace', raft_release_namespace, 'raft-zmq/checkout-'] }}"
      changed_when: true
      when: raft_release_given and raft_release_user != ""

    - name: Remove the lab's namespace
      ansible.builtin.command:
        argv: "{{ raft_release_kubectl + ['delete', 'namespace', raft_release_namespace] + raft_release_wait }}"
      changed_when: true
      when: not raft_release_given
