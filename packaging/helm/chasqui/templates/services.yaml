apiVersion: v1
kind: Service
metadata:
  name: {{ include "chasqui.name" . }}
  labels: {{- include "chasqui.labels" . | nindent 4 }}
spec:
  selector: {{- include "chasqui.labels" . | nindent 4 }}
  ports:
    - {name: http, port: 8080, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "chasqui.name" . }}-peers
  labels: {{- include "chasqui.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # The nodes must resolve each other's names in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "chasqui.labels" . | nindent 4 }}
  ports:
    - {name: peers, port: 7400, targetPort: peers}
    - {name: metrics, port: 9464, targetPort: metrics}
