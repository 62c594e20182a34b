{{- /* The services. Each is a StatefulSet, because its instances call each other by names that the certificate has. */ -}}
{{- $tls := .Values.tls.enabled }}
{{- range $part, $service := include "blumfeld.services" . | fromYaml }}
{{- $name := printf "%s-%s" (include "blumfeld.name" $) $part }}
{{- $own := list $ $part }}
{{- $port := include "blumfeld.port" (list $ $service) }}
{{- $scheme := ternary "HTTPS" "HTTP" $tls }}
{{- $host := printf "$(POD_NAME).%s" (include "blumfeld.domain" $own) }}
{{- $keySecret := and $service.hasSecrets ($.Values.secrets).existingSecret }}
{{- $checkpoints := and (eq $part "sql") $.Values.checkpoints | default dict }}
{{- $settings := mergeOverwrite (include "blumfeld.serviceSettings" $own | fromYaml) $service.settings | include "blumfeld.properties" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "blumfeld.labels" $own | nindent 4 }}
data:
  service.properties: |{{ $settings | indent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "blumfeld.labels" $own | nindent 4 }}
  annotations: {{ toJson $service.serviceAnnotations }}
spec:
  type: {{ $service.serviceType }}
  selector: {{- include "blumfeld.selector" $own | nindent 4 }}
  ports: [{ name: service, port: {{ $port }} }]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-pods
  labels: {{- include "blumfeld.labels" $own | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "blumfeld.selector" $own | nindent 4 }}
  ports: [{ name: service, port: {{ $port }} }]
{{- if gt (int $service.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "blumfeld.labels" $own | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "blumfeld.selector" $own | nindent 6 }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "blumfeld.labels" $own | nindent 4 }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ int $service.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "blumfeld.selector" $own | nindent 6 }}
  template:
    metadata:
      labels: {{- include "blumfeld.labelsWith" (list $ $service.podLabels $part) | nindent 8 }}
      annotations:
        checksum/settings: {{ sha256sum $settings }}
        {{- with $service.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "blumfeld.pod" (list $ $service (include "blumfeld.account" $own)) | nindent 6 }}
      terminationGracePeriodSeconds: 60
      nodeSelector: {{ toJson $service.nodeSelector }}
      tolerations: {{ toJson $service.tolerations }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "blumfeld.selector" $own | nindent 14 }}
      containers:
        - name: {{ $part }}
          {{- include "blumfeld.image" $ | nindent 10 }}
          args:
            - {{ $part }}
            - start
            - --config=/etc/blumfeld/service.properties
            {{- if eq $part "ksql" }}
            - --set=ksql.advertised.listener={{ lower $scheme }}://{{ $host }}:{{ $port }}
            {{- else if and $service.ownName (not (hasKey $service.settings $service.ownName)) }}
            - --set={{ $service.ownName }}={{ $host }}
            {{- end }}
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            {{- if $tls }}
            - { name: NODE_EXTRA_CA_CERTS, value: /etc/blumfeld-tls/ca.crt }
            {{- end }}
            {{- range $service.env }}
            - {{ toJson . }}
            {{- end }}
          {{- with $checkpoints.existingSecret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          ports: [{ name: metrics, containerPort: {{ $port }} }]
          startupProbe:
            httpGet: { path: /live, port: metrics, scheme: {{ $scheme }} }
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: /health, port: metrics, scheme: {{ $scheme }} }
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /live, port: metrics, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson $service.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/blumfeld }
            {{- include "blumfeld.mounts" $ | nindent 12 }}
            {{- if $keySecret }}
            - { name: secrets-key, mountPath: /etc/blumfeld-secrets }
            {{- end }}
            {{- if $checkpoints.existingClaim }}
            - { name: checkpoints, mountPath: /var/lib/checkpoints }
            {{- end }}
            {{- range $service.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: settings, configMap: { name: {{ $name }} } }
        {{- include "blumfeld.secretVolumes" (list $ ($service.user | default $part)) | nindent 8 }}
        {{- if not $service.storage }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- with $keySecret }}
        # With `items`, a Secret that lacks the key keeps the pod from starting.
        - name: secrets-key
          secret: { secretName: {{ quote . }}, defaultMode: 288, items: [{ key: secrets.key, path: secrets.key }] }
        {{- end }}
        {{- with $checkpoints.existingClaim }}
        - { name: checkpoints, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
        {{- range $service.volumes }}
        - {{ toJson . }}
        {{- end }}
  {{- with $service.storage }}
  {{- include "blumfeld.claim" . | nindent 2 }}
  {{- end }}
{{- end }}
