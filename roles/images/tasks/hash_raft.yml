---
- name: Hash your own Raft and its modules
  ansible.builtin.set_fact:
    images_raft_hash: "{{ images_raft_sources.names | images_hash(images_raft_sources.folder) if images_raft else '' }}"
