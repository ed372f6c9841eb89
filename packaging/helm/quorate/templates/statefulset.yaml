{{- include "quorate.refusals" . -}}
{{- $name := include "quorate.fullname" . -}}
{{- $stores := include "quorate.stores" . | fromJsonArray -}}
# helm template and Argo CD cannot read the cluster, and so skip the chart's checks against the installed release and its
# claims. See "What Helm checks" in docs/kubernetes.md.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "quorate.metadata" (dict "root" .) | nindent 2 }}
spec:
  replicas: {{ include "quorate.size" . }}
  serviceName: {{ $name }}-headless
  # After a full outage no server is ready until a majority runs, so no pod may wait for another.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      {{- include "quorate.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "quorate.selectorLabels" . | fromYaml) .Values.podLabels (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        {{- /* A server reads its settings once, so a change must restart the pods. It follows the number of servers by itself. */}}
        {{- $checksum := print (include "quorate.settings" .) (include "quorate.addresses" .) (.Files.Get "files/start.sh") ((.Values.migration).source | default "") | sha256sum }}
        {{- $own := dict "checksum/config" $checksum "quorate/min-server-id" (include "quorate.minServerId" .) "kubectl.kubernetes.io/default-container" "quorate" }}
        {{- merge $own .Values.podAnnotations (.Values.commonAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      {{- include "quorate.podBasics" . | nindent 6 }}
      {{- with include "quorate.serviceAccount" . }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automountServiceAccountToken | default false }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- range $key := list "topologySpreadConstraints" "initContainers" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "quorate.selectorLabels" . | fromYaml)) }}
      {{- if .Values.affinity }}
      affinity:
        {{- toYaml .Values.affinity | nindent 8 }}
      {{- else if eq .Values.podAntiAffinity "hard" }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            {{- list $apart | toYaml | nindent 12 }}
      {{- else if eq .Values.podAntiAffinity "soft" }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- list (dict "weight" 100 "podAffinityTerm" $apart) | toYaml | nindent 12 }}
      {{- end }}
      containers:
        - name: quorate
          {{- include "quorate.containerBasics" . | nindent 10 }}
          command: [/bin/bash, /chart/start.sh]
          workingDir: /data
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- include "quorate.env" (dict "root" . "host" "127.0.0.1") | nindent 12 }}
          ports:
            {{- if include "quorate.plaintext" . }}
            - {name: client, containerPort: 2181}
            {{- end }}
            {{- if .Values.tls.enabled }}
            - {name: client-tls, containerPort: 2281}
            {{- end }}
            - {name: peer, containerPort: 2888}
            - {name: metrics, containerPort: 7000}
            {{- if .Values.admin.expose }}
            - {name: admin, containerPort: 8080}
            {{- end }}
          startupProbe:
            httpGet: {path: /startupz, port: metrics}
            {{- toYaml .Values.startupProbe | nindent 12 }}
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            {{- toYaml .Values.livenessProbe | nindent 12 }}
          readinessProbe:
            {{- /* A server that follows ZooKeeper is ready, so that rollouts and node drains go on. Its client port is still closed. */}}
            {{- $isFollowing := or (.Values.migration).source (.Values.migration).existingSecret (get (.Values.config | default dict) "migration.source") }}
            httpGet: {path: {{ ternary "/readyz" "/readyz?exclude=migration" (not $isFollowing) | quote }}, port: metrics}
            {{- toYaml .Values.readinessProbe | nindent 12 }}
          {{- /* Half of the grace period is left for the server to hand over and stop. */}}
          {{- with min (dig "preStopSeconds" 5 (merge dict .Values)) (div .Values.terminationGracePeriodSeconds 2) }}
          lifecycle:
            preStop:
              exec: {command: [sleep, {{ quote . }}]}
          {{- end }}
          volumeMounts:
            {{- range $stores }}
            - name: {{ quote .claimName }}
              mountPath: {{ .mountPath }}
              {{- with .subPath }}
              subPath: {{ quote . }}
              {{- end }}
            {{- end }}
            {{- if .Values.persistence.subPath }}
            - {name: {{ quote (first $stores).claimName }}, mountPath: /volumes/data, readOnly: true}
            {{- end }}
            - {name: resize, mountPath: /resize, readOnly: true}
            - {name: first-start, mountPath: /guard/first-start, readOnly: true}
            - {name: served, mountPath: /guard/served, readOnly: true}
            {{- include "quorate.volumeMounts" . | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- include "quorate.volumes" (dict "root" . "configMap" $name) | nindent 8 }}
        # It exists only while a hook waits for surplus servers to leave.
        - name: resize
          configMap: {name: {{ $name }}-resize, optional: true}
        # The hooks of guard.yaml create these.
        - name: first-start
          configMap: {name: {{ $name }}-first-start, optional: true}
        - name: served
          configMap: {name: {{ $name }}-served, optional: true}
        {{- $claims := list }}
        {{- range $stores }}
        {{- if eq .kind "template" }}
        {{- $claims = append $claims . }}
        {{- else }}
        - name: {{ quote .claimName }}
          {{- if eq .kind "existing" }}
          persistentVolumeClaim: {claimName: {{ quote .existingClaim }}}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- with $claims }}
  volumeClaimTemplates:
    {{- range . }}
    - metadata:
        name: {{ quote .claimName }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .storageClass }}
        storageClassName: {{ ternary "" . (eq . "-") | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .size }}
    {{- end }}
  {{- end }}
