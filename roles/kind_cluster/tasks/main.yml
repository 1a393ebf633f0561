---
- name: Create the build directory
  ansible.builtin.file:
    path: "{{ lab.build_dir }}"
    state: directory
    mode: u+rwx

- name: Write kind's configuration  # it also tells `raftlab` which cluster is the lab's
  ansible.builtin.template:
    src: cluster.yaml.j2
    dest: "{{ lab.build_dir }}/kind.yaml"
    mode: u+rw

- name: Create a new cluster
  ansible.builtin.import_tasks: create.yml
  when: lab.cluster.is_new

- name: Resume the cluster that is kept
  ansible.builtin.import_tasks: resume.yml
  when: not lab.cluster.is_new

- name: Connect the registry
  ansible.builtin.import_tasks: registry.yml

- name: Wait until the cluster is ready  # a resumed one needs a moment to accept requests
  ansible.builtin.command:
    argv: "{{ lab.kubectl + ['wait', 'nodes', '--all', '--for=condition=Ready', '--timeout=3s'] }}"
  register: kind_cluster_ready
  until: kind_cluster_ready.rc == 0
  retries: 45
  delay: 2
  changed_when: false
