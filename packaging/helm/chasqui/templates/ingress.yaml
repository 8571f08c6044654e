{{- if .Values.ingress.enabled }}
{{- $host := required "the ingress has no host name: set host, for example to chat.example.org" .Values.host }}
{{- if not .Values.trustedProxies }}
{{- fail "trustedProxies is empty, so all users would share one rate limit: set it to the network of the ingress controller" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "chasqui.name" . }}
  labels: {{- include "chasqui.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $host }}]
      {{- with .Values.ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "chasqui.name" . }}
                port: {name: http}
{{- end }}
