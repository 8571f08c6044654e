{{- if not .Values.peerCaSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "chasqui.name" . }}-peer-ca
  labels: {{- include "chasqui.labels" . | nindent 4 }}
  annotations:
    # The data volumes survive `helm uninstall`, and they need this CA.
    helm.sh/resource-policy: keep
type: kubernetes.io/tls
# Replacing the CA by accident would disconnect each pod at its next restart.
immutable: true
{{- $existing := lookup "v1" "Secret" .Release.Namespace (print (include "chasqui.name" .) "-peer-ca") }}
{{- if $existing }}
data: {{ toJson $existing.data }}
{{- else }}
{{- /* `chasqui cluster init-certs` requires this common name. */}}
{{- $ca := genCA (print "chasqui cluster " (include "chasqui.name" .)) 3650 }}
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
{{- end }}
{{- end }}
