---
# A source tag is immutable. The version tag is the chart's default, so it never includes the user's own Raft.
- name: Check whether the registry has the images
  ansible.builtin.shell:
    cmd: |
      set -e
      manifest() { docker manifest inspect {{ '--insecure' if images_registry is match('localhost:') }} "$1"; }
      for image in {{ images_names | map('quote') | join(' ') }}; do
        source=$(manifest "$image:{{ images_source_tag }}")
        test -n "$source"
        test "$source" = "$(manifest "$image:{{ images_version }}")"
        manifest "$image:{{ images_tag }}" >/dev/null
      done
  register: images_in_registry
  changed_when: false
  failed_when: false
  check_mode: false

- name: Push the images
  ansible.builtin.shell:
    cmd: |
      set -e
      for image in {{ images_names | map('quote') | join(' ') }}; do
        docker tag "$image:{{ images_source_tag }}" "$image:{{ images_version }}"
        for tag in {{ images_tags | join(' ') }} {{ images_version }}; do docker push --quiet "$image:$tag"; done
      done
  register: images_pushed
  until: images_pushed.rc == 0  # a registry that was just started may need a moment
  retries: 5
  delay: 1
  changed_when: true
  when: images_in_registry.rc != 0 and not ansible_check_mode

- name: Describe the change
  ansible.builtin.debug:
    msg: "Would push the images to {{ images_registry }}."
  changed_when: true
  when: ansible_check_mode and images_in_registry.rc != 0
