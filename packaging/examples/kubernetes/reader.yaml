# A service account for Fairway that can only list and watch Services, Ingresses, Gateways and routes.
#     kubectl apply -f reader.yaml
apiVersion: v1
kind: Namespace
metadata: {name: fairway}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: fairway, namespace: fairway}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: fairway}
rules:
  - {apiGroups: [""], resources: [services], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list, watch]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [gateways, httproutes, listenersets], verbs: [list, watch]}
  - {apiGroups: [route.openshift.io], resources: [routes], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: fairway}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: fairway}
subjects: [{kind: ServiceAccount, name: fairway, namespace: fairway}]
---
# Kubernetes writes a token that never expires into this Secret.
apiVersion: v1
kind: Secret
metadata:
  name: fairway-token
  namespace: fairway
  annotations: {kubernetes.io/service-account.name: fairway}
type: kubernetes.io/service-account-token
