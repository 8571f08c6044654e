{{/* The name of the resources and of the Chasqui cluster. It must fit into the CA's common name. */}}
{{- define "chasqui.name" -}}
{{- $name := ternary .Release.Name (printf "%s-chasqui" .Release.Name) (contains "chasqui" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,47}$" $name) -}}
{{- fail (printf "%q is not a usable name: choose a release name of at most 40 characters from a-z, 0-9 and - that starts with a letter" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "chasqui.labels" -}}
app.kubernetes.io/name: chasqui
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "chasqui.peerDomain" -}}
{{ include "chasqui.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "chasqui.replicas" -}}
{{- $initial := int .Values.cluster.initialNodes -}}
{{- $replicas := ternary $initial (int .Values.replicas) (kindIs "invalid" .Values.replicas) -}}
{{- if and (gt $replicas 0) (lt $replicas $initial) -}}
{{- fail (printf "replicas is %d, but the cluster needs its initial nodes: set it to %d or more, or to 0 to stop the cluster" $replicas $initial) -}}
{{- end -}}
{{- $replicas -}}
{{- end -}}

{{/* The value of cluster.peers. It does not depend on `replicas`, so scaling restarts no pod. */}}
{{- define "chasqui.peers" -}}
{{- $peers := list -}}
{{- range until (int .Values.cluster.initialNodes) -}}
{{- $host := printf "%s-%d.%s" (include "chasqui.name" $) . (include "chasqui.peerDomain" $) -}}
{{- $peers = append $peers (printf "{node = %d, address = \"%s:7400\"}" (add1 .) $host) -}}
{{- end -}}
[{{ join ", " $peers }}]
{{- end -}}

{{/* The environment variables for the `accounts` and `oidc` values, as a YAML map. */}}
{{- define "chasqui.accountEnv" -}}
{{- with .Values.accounts }}
CHASQUID_ACCOUNTS_REGISTRATION: {{ toJson .registration }}
CHASQUID_ACCOUNTS_PASSWORD_LOGIN: {{ toJson .passwordLogin }}
CHASQUID_ACCOUNTS_DIRECTORY: {{ toJson .directory }}
CHASQUID_ACCOUNTS_TRUST: {{ default "public" .trust | toJson }}
CHASQUID_ACCOUNTS_MAX_LOGIN_AGE_S: {{ toJson .maxLoginAgeSeconds }}
{{- end }}
{{- if .Values.oidc.issuer }}
{{- if not (or .Values.host .Values.env.CHASQUID_HTTP_PUBLIC) }}
{{- fail "oidc.issuer is set, but the provider has no address to redirect to: set host" }}
{{- end }}
{{- with .Values.oidc }}
CHASQUID_OIDC_ISSUER: {{ toJson .issuer }}
CHASQUID_OIDC_CLIENT_ID: {{ required "oidc.clientId is empty: set it to the ID from your provider" .clientId | toJson }}
CHASQUID_OIDC_NAME: {{ toJson .name }}
CHASQUID_OIDC_SCOPES: {{ toJson .scopes }}
CHASQUID_OIDC_USERNAME_CLAIM: {{ toJson .usernameClaim }}
CHASQUID_OIDC_CREATE_ACCOUNTS: {{ toJson .createAccounts }}
{{- with .subjectClaim }}
CHASQUID_OIDC_SUBJECT_CLAIM: {{ toJson . }}
{{- end }}
{{- with .clientAuthMethod }}
CHASQUID_OIDC_CLIENT_AUTH_METHOD: {{ toJson . }}
{{- end }}
{{- with .requiredClaim }}
CHASQUID_OIDC_REQUIRED_CLAIM: {{ toJson . }}
{{- end }}
{{- if .clientSecret.name }}
CHASQUID_OIDC_CLIENT_SECRET_FILE: {{ print "/oidc/" .clientSecret.key | toJson }}
{{- end }}
{{- end }}
{{- else if not .Values.accounts.passwordLogin }}
{{- fail "accounts.passwordLogin is false, so nobody could log in: set oidc.issuer" }}
{{- end }}
{{- end -}}

{{/* The name of the Secret that the relay shares, or nothing without calls. Values from an older chart have no `calls`. */}}
{{- define "chasqui.turnSecret" -}}
{{- if (.Values.calls).turnUrls -}}
{{- required "calls.turnSecret.name is empty: set it to a Secret that contains the relay's shared secret" (.Values.calls.turnSecret).name -}}
{{- end -}}
{{- end -}}

{{/* The fields that the spread constraints share. */}}
{{- define "chasqui.spread" -}}
maxSkew: 1
nodeTaintsPolicy: Honor
labelSelector:
  matchLabels: {{- include "chasqui.labels" . | nindent 4 }}
{{- end -}}

{{/* The fields that both containers of a pod share. */}}
{{- define "chasqui.container" -}}
image: {{ required "image is not set: build and push the image, and pass --set image=REPOSITORY:TAG" .Values.image | quote }}
resources: {{ toJson .Values.resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
terminationMessagePolicy: FallbackToLogsOnError
{{- end -}}
