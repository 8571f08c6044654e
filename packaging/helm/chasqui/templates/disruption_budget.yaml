apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "chasqui.name" . }}
  labels: {{- include "chasqui.labels" . | nindent 4 }}
spec:
  # A shard has three replicas in a cluster of any size, so any two nodes may be its majority.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "chasqui.labels" . | nindent 6 }}
