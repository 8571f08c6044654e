{{- $name := include "chasqui.name" . -}}
{{- $turnSecret := include "chasqui.turnSecret" . -}}
{{- /* A rolling update into maintenance would stop one pod, and then wait forever for it to become ready. */ -}}
{{- $isRolling := and (ne (toString .Values.updateStrategy) "OnDelete") (not .Values.maintenance) -}}
{{- if and .Release.IsUpgrade $isRolling (not .Values.allowUnreadyUpgrade) }}{{ include "chasqui.checkUpgrade" . }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "chasqui.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-peers
  replicas: {{ include "chasqui.replicas" . }}
  # No pod becomes ready without its peers, so they must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # OnDelete forbids rollingUpdate, and server-side apply removes that field only if the chart has set it before.
  {{- if $isRolling }}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {}}
  {{- else }}
  updateStrategy: {type: OnDelete}
  {{- end }}
  selector:
    matchLabels: {{- include "chasqui.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "chasqui.labels" . | nindent 8 }}
      annotations: {{ toJson (merge (dict "kubectl.kubernetes.io/default-container" "chasquid") .Values.podAnnotations) }}
    spec:
      automountServiceAccountToken: false
      # Service links would define variables that start with CHASQUI_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if eq .Values.spread.machines "DoNotSchedule" }}
      # A spread constraint would not suffice: it lets two pods share a machine while another machine is cordoned.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "chasqui.labels" . | nindent 18 }}
      {{- end }}
      topologySpreadConstraints:
        {{- if ne .Values.spread.machines "DoNotSchedule" }}
        - topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          {{- include "chasqui.spread" . | nindent 10 }}
        {{- end }}
        - topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ .Values.spread.zones }}
          {{- if eq .Values.spread.zones "DoNotSchedule" }}
          # Otherwise a zone whose machines are all cordoned or lost would not count, and its pod would move.
          minDomains: 3
          {{- end }}
          {{- include "chasqui.spread" . | nindent 10 }}
      initContainers:
        # Only this container can read the CA's key. Pod N of the initial pods is node N + 1.
        - name: identity
          {{- include "chasqui.container" . | nindent 10 }}
          command:
            - sh
            - -euc
            - |
              # Kubernetes may have made the volume's files group-writable, and the server rejects such a key.
              # An initial pod has this key only if it has joined again after a recovery.
              [ ! -f /var/lib/chasqui/peer.key ] || chmod 600 /var/lib/chasqui/peer.key
              node=$((${POD_NAME##*-} + 1))
              if [ "$node" -le {{ .Values.cluster.initialNodes }} ]; then
                cat /ca/tls.crt >/tls/ca.pem
                ln -sf /ca/tls.key /tls/ca.key
                # A pod may run for longer than the default lifetime of 90 days.
                exec chasqui cluster init-certs --cluster {{ $name }} --node "$node" --days 3650 --out /tls >/dev/null
              fi
              if [ ! -f /var/lib/chasqui/MEMBER ]; then
                echo "$POD_NAME is waiting to join the cluster: run 'helm get notes {{ .Release.Name }}' for the commands"
                trap 'exit 1' TERM
                until [ -f /var/lib/chasqui/MEMBER ]; do sleep 1; done
                # Exiting ends every process in this container, so let `chasqui cluster join` finish.
                sleep 2
              fi
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/chasqui}
            - {name: peer-ca, mountPath: /ca, readOnly: true}
            - {name: peer-tls, mountPath: /tls}
      containers:
        - name: chasquid
          {{- include "chasqui.container" . | nindent 10 }}
          # A node that joined with a token reads its identity and its peers from the data directory.
          command:
            - sh
            - -euc
            - |
              node=$((${POD_NAME##*-} + 1))
              if [ "$node" -le {{ .Values.cluster.initialNodes }} ]; then
                export CHASQUID_NODE_ID="$node"
                export CHASQUID_NODE_SHARDS={{ .Values.cluster.shards }}
                export CHASQUID_CLUSTER_ID={{ $name }}
                export CHASQUID_CLUSTER_NODES_PER_PROCESS={{ .Values.cluster.nodesPerProcess }}
                export CHASQUID_CLUSTER_PEERS={{ include "chasqui.peers" . | squote }}
                export CHASQUID_CLUSTER_LISTEN_PEERS=0.0.0.0:7400
                export CHASQUID_CLUSTER_CA=/tls/ca.pem
                export CHASQUID_CLUSTER_CERTIFICATE="/tls/node-$node.pem"
                export CHASQUID_CLUSTER_KEY="/tls/node-$node.key"
              fi
              # The server sees only a memory limit, but Kubernetes may evict a pod that exceeds its request.
              # Without a request, the result is 0, which selects the server's default.
              if [ -z "${CHASQUID_STORAGE_BLOCK_CACHE_BYTES:-}${CHASQUID_STORAGE_BLOCK_CACHE_BYTES_FILE:-}" ]; then
                export CHASQUID_STORAGE_BLOCK_CACHE_BYTES=$((MEMORY_REQUEST_BYTES / 4))
              fi
              {{- if .Values.maintenance }}
              # `kubectl exec` does not see the variables above, so a wrapper that comes first in PATH supplies them.
              mkdir -p /tmp/bin
              { echo '#!/bin/sh'; export -p; echo 'exec /usr/bin/chasqui "$@"'; } >/tmp/bin/chasqui
              chmod 700 /tmp/bin/chasqui
              /tmp/bin/chasqui --version # fails if the volume is mounted with noexec
              trap 'exit 0' TERM
              echo "$POD_NAME is in maintenance and does not serve: run 'helm get notes {{ .Release.Name }}' for the next steps"
              while :; do sleep 1; done
              {{- else }}
              exec chasquid
              {{- end }}
          env:
            - {name: MEMORY_REQUEST_BYTES, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: "1"}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- $env := dict "CHASQUID_INSECURE" "true" "CHASQUID_METRICS_LISTEN" "0.0.0.0:9464" }}
            {{- with .Values.host }}{{ $_ := set $env "CHASQUID_HTTP_PUBLIC" (print "https://" .) }}{{ end }}
            {{- with .Values.trustedProxies }}{{ $_ := set $env "CHASQUID_HTTP_TRUSTED_PROXIES" . }}{{ end }}
            {{- if $turnSecret }}
            {{- $_ := set $env "CHASQUID_CALLS_TURN_URLS" .Values.calls.turnUrls }}
            {{- $_ := set $env "CHASQUID_CALLS_TURN_SECRET_FILE" (print "/turn/" (.Values.calls.turnSecret.key | default "turn-secret")) }}
            {{- end }}
            {{- $env = mergeOverwrite $env (include "chasqui.accountEnv" . | fromYaml) .Values.env }}
            {{- if .Values.maintenance }}{{ $_ := set $env "PATH" (print "/tmp/bin:" ($env.PATH | default "/usr/bin:/bin")) }}{{ end }}
            {{- range $key, $value := $env }}
            {{- /* Without toJson, Helm prints a large number with an exponent. */}}
            - {name: {{ $key | quote }}, value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: peers, containerPort: 7400}
            - {name: metrics, containerPort: 9464}
          {{- /* In maintenance, only the readiness probe remains. It fails, which keeps the pod out of the Service. */}}
          {{- if not .Values.maintenance }}
          # The startup and liveness probes ignore the peers, because a restart cannot restore a lost quorum.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 450
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          # The success threshold lets a restarted node catch up before an update or an eviction stops the next one.
          readinessProbe:
            httpGet: {path: /readyz/node, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 5
            failureThreshold: 3
          lifecycle:
            # Keep serving until the proxies have removed this pod from their endpoints.
            preStop:
              exec: {command: [sleep, "5"]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/chasqui}
            - {name: peer-tls, mountPath: /tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.oidc.clientSecret.name }}
            - {name: oidc, mountPath: /oidc, readOnly: true}
            {{- end }}
            {{- if $turnSecret }}
            - {name: turn, mountPath: /turn, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: peer-ca
          secret:
            secretName: {{ .Values.peerCaSecret | default (print $name "-peer-ca") | quote }}
            defaultMode: 0440
        - {name: peer-tls, emptyDir: {medium: Memory}}
        - {name: tmp, emptyDir: {}}
        {{- with .Values.oidc.clientSecret.name }}
        - {name: oidc, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- with $turnSecret }}
        - {name: turn, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
        # Claim templates are immutable, so Kubernetes rejects a change to these settings before it stops any pod.
        annotations:
          chasqui/initial-nodes: {{ .Values.cluster.initialNodes | quote }}
          chasqui/shards: {{ .Values.cluster.shards | quote }}
          chasqui/nodes-per-process: {{ .Values.cluster.nodesPerProcess | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size | quote }}
