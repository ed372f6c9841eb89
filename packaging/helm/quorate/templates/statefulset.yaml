{{- $name := include "quorate.fullname" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  replicas: {{ include "quorate.replicas" . }}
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
        {{- merge (include "quorate.selectorLabels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- /* A server reads its file once, so a change of the file, such as other server lines, must restart the pods. */}}
        {{- $checksum := print (include "quorate.zooCfg" .) (.Files.Get "files/start.sh") | sha256sum }}
        {{- merge (dict "checksum/config" $checksum) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with .Values.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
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
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/bin/bash, /chart/start.sh]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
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
          # A new server is admitted only when the rolling update has reached the leader, and the update waits for it to
          # be ready. It must therefore count as ready while it waits.
          readinessProbe:
            httpGet: {path: "/readyz?exclude=membership", port: metrics}
            {{- toYaml .Values.readinessProbe | nindent 12 }}
          {{- range $key := list "resources" "securityContext" }}
          {{- with get $.Values $key }}
          {{- dict $key . | toYaml | nindent 10 }}
          {{- end }}
          {{- end }}
          volumeMounts:
            - name: data
              mountPath: /data
              {{- with .Values.persistence.subPath }}
              subPath: {{ quote . }}
              {{- end }}
            {{- if .Values.persistence.dataLog.enabled }}
            - {name: datalog, mountPath: /datalog}
            {{- end }}
            - {name: conf, mountPath: /conf}
            - {name: tmp, mountPath: /var/tmp}
            - {name: chart, mountPath: /chart, readOnly: true}
            {{- if .Values.clusterSecret.enabled }}
            - {name: cluster-secret, mountPath: /secrets/cluster, readOnly: true}
            {{- end }}
            {{- if .Values.secretConfig.existingSecret }}
            - {name: secret-config, mountPath: /secrets/config, readOnly: true}
            {{- end }}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /secrets/tls, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # In memory, because it holds copies of secrets.
        - name: conf
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        # For Kerberos's replay cache.
        - name: tmp
          emptyDir: {}
        - name: chart
          configMap: {name: {{ $name }}}
        {{- if .Values.clusterSecret.enabled }}
        - name: cluster-secret
          secret:
            {{- if .Values.clusterSecret.existingSecret }}
            secretName: {{ quote .Values.clusterSecret.existingSecret }}
            items: [{key: {{ quote .Values.clusterSecret.key }}, path: cluster-secret}]
            {{- else }}
            secretName: {{ $name }}-cluster-secret
            {{- end }}
        {{- end }}
        {{- with .Values.secretConfig.existingSecret }}
        - name: secret-config
          secret:
            secretName: {{ quote . }}
            items: [{key: {{ quote $.Values.secretConfig.key }}, path: zoo.cfg}]
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret:
            secretName: {{ required "tls.enabled needs tls.existingSecret, a Secret with tls.key and tls.crt" .Values.tls.existingSecret | quote }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "quorate.claim" .Values.persistence | nindent 8 }}
    {{- if .Values.persistence.dataLog.enabled }}
    - metadata:
        name: datalog
      spec:
        {{- include "quorate.claim" .Values.persistence.dataLog | nindent 8 }}
    {{- end }}
