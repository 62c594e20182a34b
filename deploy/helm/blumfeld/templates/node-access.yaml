{{- /* How clients and nodes reach the nodes. */ -}}
{{- $name := include "blumfeld.name" . -}}
{{- $broker := list . "broker" -}}
# Where clients begin.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "blumfeld.labels" $broker | nindent 4 }}
spec:
  selector: {{- include "blumfeld.selector" $broker | nindent 4 }}
  ports: [{ name: kafka, port: 9092 }]
---
# Gives each pod a name, also before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-broker-pods
  labels: {{- include "blumfeld.labels" $broker | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "blumfeld.selector" $broker | nindent 4 }}
  ports: [{ name: nodes, port: 9091 }, { name: kafka, port: 9092 }, { name: controller, port: 9093 }]
{{- $external := .Values.external }}
{{- range until (ternary (int .Values.nodes.count) 0 $external.enabled) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external-{{ . }}
  labels: {{- include "blumfeld.labels" $broker | nindent 4 }}
  annotations: {{ toJson $external.annotations | replace "{host}" (include "blumfeld.externalHost" (list $ .)) }}
spec:
  type: {{ $external.type }}
  # A node leads some partitions while it catches up on others.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-broker-{{ . }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  ports:
    - name: external
      port: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort . }}
      {{- end }}
{{- end }}
