# The permissions for testing the pods that already run in a namespace:
#   kubectl --namespace staging apply --filename rbac.yaml
#   kubectl --namespace staging create rolebinding hermes --role hermes --user YOU
#
# --kubernetes needs the same rules in a ClusterRole, because its namespace is new. Add get, list, watch, create and
# delete on namespaces, get on endpointslices, and create on networkpolicies and on every kind in the manifests.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: hermes
rules:
  - { apiGroups: [''], resources: [pods], verbs: [get, list, watch, create, delete] }
  - { apiGroups: [''], resources: [pods/attach, pods/exec], verbs: [get, create] }
  - { apiGroups: [''], resources: [events, services], verbs: [list, watch] }
  - { apiGroups: [apps], resources: [statefulsets, deployments, daemonsets], verbs: [get, list] }
  # Without this rule, pauses, kills and network faults are skipped.
  - { apiGroups: [''], resources: [pods/ephemeralcontainers], verbs: [get, patch] }
  # Without this rule, rollouts are skipped.
  - { apiGroups: [apps], resources: [statefulsets, deployments, daemonsets], verbs: [patch] }
  # Without this rule, the report has no logs. hermes reads the pods' Secrets only to mask them there.
  - { apiGroups: [''], resources: [pods/log, secrets], verbs: [get] }
