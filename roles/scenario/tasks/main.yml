---
- name: Test the nodes
  block:
    - name: Inject faults  # first, so that `kubectl logs` still shows the client's writes afterward
      ansible.builtin.import_tasks: faults.yml

    - name: Run the client  # on a broken cluster, it would only wait for its timeouts
      ansible.builtin.import_tasks: client.yml
      when: scenario_faults.rc != scenario_broken_rc

    - name: Report the failure  # noqa: ignore-errors
      ansible.builtin.fail:
        msg: "{{ scenario_failure }}"
      when: scenario_failure != ""
      ignore_errors: "{{ lab.defers_failure }}"  # the step still counts as failed
  always:
    - name: Stop the local nodes
      ansible.builtin.command:
        argv: "{{ lab.raftctl + ['local', 'down', '--dir=' ~ lab.local_dir] }}"
      changed_when: true
      when: lab.stops_nodes
