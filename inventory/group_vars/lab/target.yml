---
# Where a playbook acts, and with which images. You need not edit this file.
# Each playbook sets lab_step and imports playbooks/tasks/target.yml, which checks the target and prints it.
lab_step: roles  # a play of your own that uses the roles

# 1. The cluster: a release in kube_context, or else the lab. playbooks/filter_plugins/lab_target.py decides.
#                                    -e kube_context=prod    kube_context: prod in an inventory
#   backup, restore, scale, upgrade  prod                    prod
#   check, collect_logs              prod                    prod, or the lab if this run has already used it
#   other steps with a cluster       refused                 the lab
lab_target_inputs:
  step: "{{ lab_step }}"
  later_steps: "{{ lab_later_steps }}"
  has_kube_context: "{{ kube_context is defined }}"
  kube_context: "{{ kube_context }}"
  named_contexts: "{{ lab_named_contexts }}"
  given_settings: "{{ lab_given_settings }}"
  platform_asked: "{{ lab_platform_asked }}"
  is_found: "{{ lab_is_found }}"
  settings_have_changed: "{{ lab_platform_checked is defined and lab_platform_checked != lab_platform_inputs }}"
  platform_found: "{{ lab_platform_used }}"
  own_context: "{{ lab_own_context }}"
  has_kind_cluster: "{{ lab_platform_has_cluster or kind_cluster_configured is defined }}"
  has_local_nodes: "{{ lab_has_local_nodes }}"
lab_named_contexts: "{{ dict(query('lab_ignored_settings', 'contexts')) }}"
lab_is_found: "{{ lab_platform_used is defined }}"
lab_own_context: "{{ lab_platform_kube_context if lab_platform_asked == 'kubernetes' else lab_platform_context }}"
lab_kind_context: "{{ lab_build_dir | lab_recorded_kind_context }}"  # known without Docker
lab_has_local_nodes: "{{ (lab_local_dir ~ '/cluster.yaml') is exists }}"

lab_target_platform: "{{ lab_target_inputs | lab_select_platform }}"
lab_target_context: "{{ lab_target_inputs | lab_select_context }}"
lab_is_only_local: "{{ lab_target_inputs | lab_prefers_local_nodes }}"
lab_is_needed: "{{ lab_target_inputs | lab_needs_lab }}"
lab_must_be_found: "{{ lab_target_inputs | lab_must_find_lab }}"

# 2. wiring.yml passes that context, lab_namespace and lab_release to each role, where a user can override them.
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
  validate: "{{ [validate_dir | lab_collected_context] }}"
lab_own_release: "{{ [raft_release_context, raft_release_namespace, raft_release_name] }}"

# A playbook that uses no cluster has a description of its own.
lab_description: "{{ lab_target | lab_describe_target(lab_platform_asked) }}"
lab_announced: ""  # the last description that was printed

# 3. The images. playbooks/filter_plugins/lab_images.py decides.
lab_image_inputs:
  step: "{{ lab_step }}"
  platform: "{{ lab_target_platform }}"
  follows_kube_context: "{{ lab_target_inputs | lab_follows_kube_context }}"
  is_labs_kind_cluster: "{{ kube_context == lab_kind_context }}"
  uses_own_chart: "{{ lab_operates_with_own_chart }}"
  default_registry: "{{ lab_default_values.image.registry }}"
  platform_registry: "{{ lab_platform_registry_inside | default('') }}"
  named_registry: "{{ lab_registry }}"
  tag: "{{ images_tag | default(none) }}"
  built_for: "{{ images_built_for | default(none) }}"
  applied_image: "{{ lab_applied_values.image | default({}, true) }}"
  chosen_image: "{{ raft_release_values.image | default({}, true) }}"

lab_target_registry: "{{ lab_image_inputs | lab_select_registry }}"
lab_target_image: "{{ lab_image_inputs | lab_select_image }}"
