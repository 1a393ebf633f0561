---
# Decides where a playbook acts, and with which images. You need not edit this file.
# Each playbook sets lab_step and imports playbooks/tasks/target.yml, which checks this decision and prints it.
lab_step: roles  # a play of your own that uses the roles
lab_reading_steps: [check, collect_logs]
lab_release_steps: [check, collect_logs, backup, restore, scale, upgrade, roles]

# 1. kube_context selects the cluster for lab_release_steps, and for no other step. If it is a standing value (from
# lab.yml or an inventory), a run that has worked on the lab, such as site.yml, also reads the lab.
lab_follows_kube_context: >-
  {{ kube_context is defined and lab_step in lab_release_steps
     and not (lab_step in lab_reading_steps and lab_is_found and 'kube_context' not in lab_named_contexts) }}
lab_named_contexts: "{{ dict(query('lab_ignored_settings', 'contexts')) }}"  # for this run, as opposed to standing

# 2. Otherwise, the target is the lab, which the role lab_platform finds: on kind, in lab_kube_context, or local.
# `auto` prefers kind. If local nodes are the only lab, the steps that cannot change them select them instead.
lab_is_needed: "{{ not lab_follows_kube_context and lab_step not in ['simulate', 'validate'] }}"
lab_is_found: "{{ lab_platform_used is defined }}"
lab_has_kind_cluster: "{{ lab_platform_has_cluster or kind_cluster_configured is defined }}"
lab_has_local_nodes: "{{ (lab_local_dir ~ '/cluster.yaml') is exists }}"
lab_is_only_local: >-
  {{ lab_step in ['check', 'collect_logs', 'validate', 'backup', 'scale', 'upgrade']
     and lab_platform_asked == 'auto' and 'lab_cluster_name' not in lab_given_settings
     and lab_has_local_nodes and lab_is_found and lab_platform_used == 'kind' and not lab_has_kind_cluster }}

lab_target_platform: >-
  {{ 'kubernetes' if lab_follows_kube_context else 'local' if lab_is_only_local else lab_platform_used }}
lab_target_context: >-  # empty for local nodes
  {{ kube_context if lab_follows_kube_context else '' if lab_is_only_local else lab_own_context }}
lab_own_context: "{{ lab_platform_kube_context if lab_platform_asked == 'kubernetes' else lab_platform_context }}"
lab_kind_context: "{{ lab_build_dir | lab_recorded_kind_context }}"  # known without Docker

# 3. wiring.yml passes that context, lab_namespace and lab_release to each role, where a user can override them.
# So lab_target, which is [context] or [context, namespace, release], is read back from the step's role.
lab_target: "{{ lab_targets[lab_step] if lab_step in lab_targets else [lab_own_context] }}"
lab_targets:
  deploy: "{{ lab_own_release }}"
  preflight: "{{ [lab_own_context] if lab_server else lab_own_release }}"
  destroy: "{{ lab_own_release if lab_platform_asked == 'kubernetes' else [lab_own_context] }}"
  scenario: "{{ [scenario_context, scenario_namespace, scenario_release] }}"
  experiment: "{{ [experiment_context] }}"
  drill: "{{ [lab_kind_context if drill_platform | default('') == 'kind' and lab_kind_context else lab_own_context] }}"
  collect_logs: &logs "{{ [logs_context, logs_namespace, logs_release] }}"
  check: *logs
  backup: &operations "{{ [operations_context, operations_namespace, operations_release] }}"
  restore: *operations
  scale: *operations
  upgrade: *operations
  validate: "{{ [[validate_source_dir, validate_dir] | path_join | lab_collected_context] }}"
lab_own_release: "{{ [raft_release_context, raft_release_namespace, raft_release_name] }}"

# 4. The lab supplies images only where it can push them. deploy.yml always uses the build of the current sources.
# upgrade.yml and restore.yml do so on kind without kube_context, or if the same run has pushed it to their target's
# registry or to lab_registry, which the user has named.
# Otherwise, the images come from the release's and the user's values. A tag in lab_chart_values always wins.
lab_needs_current_build: >-
  {{ lab_step == 'deploy' and lab_target_platform != 'local'
     or lab_step in ['restore', 'upgrade'] and lab_target_platform == 'kind' }}
lab_target_registry: >-  # as the pods reach it; empty if the lab has none there
  {{ lab_platform_registry_inside | default('') if not lab_follows_kube_context
     else lab_default_values.image.registry if kube_context == lab_kind_context else '' }}
lab_build_registry: "{{ lab_registry if images_built_for == lab_registry else lab_target_registry }}"
lab_target_image: >-  # `-e images_tag=…` gives a tag without a build
  {{ {} if images_tag is not defined or lab_applied_values.image.tag | default('')
     else {'tag': images_tag} if images_built_for is not defined
     else {'tag': images_tag, 'registry': raft_release_values.image.registry | default(lab_build_registry)}
       if lab_build_registry
     else {} }}
