# yamllint disable rule:line-length
# The standard error and exit code of `helm install` with Helm 3.22.1 and 4.2.0, against Kubernetes 1.34.3.
unknown field:
  3:
    code: 0
    stderr: |
      I1231 06:32:38.969250    8145 warnings.go:107] "Warning: unknown field \"spec.template.spec.containers[0].readinesProbe\""
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: server-side apply failed for object typo2/kv apps/v1, Kind=StatefulSet: failed to create typed patch object (typo2/kv; apps/v1, Kind=StatefulSet): .spec.template.spec.containers[name="kv"].readinesProbe: field not declared in schema
unknown field in a hook:
  3:
    code: 0
    stderr: |
      I1231 06:32:39.420421    8112 warnings.go:107] "Warning: unknown field \"dta\""
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: failed post-install: warning: Hook post-install kv/templates/a.yaml failed: server-side apply failed for object hooktypo2/h /v1, Kind=ConfigMap: failed to create typed patch object (hooktypo2/h; /v1, Kind=ConfigMap): .dta: field not declared in schema
unknown field in a custom resource:
  3:
    code: 0
    stderr: |
      I1231 06:32:39.381688    8104 warnings.go:107] "Warning: unknown field \"sise\""
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: server-side apply failed for object crtypo2/t a.example/v1, Kind=Thing: failed to create typed patch object (crtypo2/t; a.example/v1, Kind=Thing): .sise: field not declared in schema
wrong type:
  3:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: 1 error occurred:
      	* StatefulSet in version "v1" cannot be handled as a StatefulSet: json: cannot unmarshal string into Go struct field StatefulSetSpec.spec.replicas of type int32
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: server-side apply failed for object type2/kv apps/v1, Kind=StatefulSet: failed to create typed patch object (type2/kv; apps/v1, Kind=StatefulSet): .spec.replicas: expected numeric (int or float), got string
wrong quantity:
  3:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: 1 error occurred:
      	* StatefulSet in version "v1" cannot be handled as a StatefulSet: quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: server-side apply failed for object qty2/kv apps/v1, Kind=StatefulSet: failed to convert new object (qty2/kv; apps/v1, Kind=StatefulSet) to proper version: unable to convert unstructured object to apps/v1, Kind=StatefulSet: quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'
invalid value:
  3:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: 1 error occurred:
      	* StatefulSet.apps "kv" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: server-side apply failed for object invalid2/kv apps/v1, Kind=StatefulSet: StatefulSet.apps "kv" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0
duplicate variable:
  3:
    code: 0
    stderr: |
      I1231 06:32:38.999419    8121 warnings.go:107] "Warning: spec.template.spec.containers[0].env[1]: hides previous definition of \"A\", which may be dropped when using apply"
  4:
    code: 1
    stderr: |
      Error: INSTALLATION FAILED: server-side apply failed for object dupenv2/kv apps/v1, Kind=StatefulSet: failed to create typed patch object (dupenv2/kv; apps/v1, Kind=StatefulSet): .spec.template.spec.containers[name="kv"].env: duplicate entries for key [name="A"]
