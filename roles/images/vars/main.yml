---
# Names without a tag, in the order of images_targets
images_names: "{{ images_targets | map('regex_replace', '^', images_registry ~ '/' ~ images_name_prefix) }}"

# The images without the user's Raft are always built too.
images_tags: "{{ [images_source_tag, images_tag] | unique }}"

images_target_architecture: "{{ images_platform.split('/')[1] if images_platform else images_architecture }}"

# Every file and directory on which the images depend. Their hash is the tag, because Kubernetes may keep running an old
# image if the tag stays the same.
images_sources:
  [raft_zmq, raftlab, experiments, client, Dockerfile, .dockerignore, pyproject.toml, requirements.txt, tools/image.py]

# The user's Raft, with the modules that it imports from its folder
images_raft_sources: "{{ images_raft | images_sources_of if images_raft else {'folder': '', 'names': []} }}"
