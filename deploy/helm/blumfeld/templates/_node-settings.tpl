{{/* The settings of the nodes. */}}

{{/* Those that all nodes share. */}}
{{- define "blumfeld.nodeSettings" -}}
{{- $name := include "blumfeld.name" . -}}
{{- $voters := list -}}
{{- range until (int .Values.nodes.controllers) -}}
{{- $voters = append $voters (printf "%d@%s-broker-%d.%s:9093" (add1 .) $name . (include "blumfeld.domain" (list $ "broker"))) -}}
{{- end -}}
{{- $protocol := include "blumfeld.protocol" . -}}
{{- $replicas := min 3 (int .Values.nodes.count) -}}
{{- $inSync := ternary 2 1 (eq $replicas 3) -}}
controller.listener.names: CONTROLLER
controller.quorum.voters: {{ join "," $voters }}
inter.broker.listener.name: NODES
listener.security.protocol.map: CLIENTS:{{ $protocol }},NODES:{{ $protocol }},CONTROLLER:{{ $protocol }},EXTERNAL:{{ $protocol }}
log.dirs: /var/lib/blumfeld/data
default.replication.factor: {{ $replicas }}
min.insync.replicas: {{ $inSync }}
offsets.topic.replication.factor: {{ $replicas }}
transaction.state.log.replication.factor: {{ $replicas }}
transaction.state.log.min.isr: {{ $inSync }}
share.coordinator.state.topic.replication.factor: {{ $replicas }}
share.coordinator.state.topic.min.isr: {{ $inSync }}
{{- if .Values.racks.enabled }}
replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
{{- end }}
{{- if .Values.tls.enabled }}
ssl.keystore.type: PEM
ssl.keystore.location: /etc/blumfeld-tls/tls-combined.pem
ssl.truststore.type: PEM
ssl.truststore.location: /etc/blumfeld-tls/ca.crt
{{- end }}
{{- if .Values.auth.enabled }}
{{ include "blumfeld.provider" . }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: User:node;User:admin{{ range include "blumfeld.serviceUsers" . | splitList " " }};User:{{ . }}{{ end }}
delegation.token.secret.key: ${directory:/etc/blumfeld-auth:token}
sasl.enabled.mechanisms: SCRAM-SHA-512,PLAIN
listener.name.clients.sasl.enabled.mechanisms: SCRAM-SHA-512
listener.name.external.sasl.enabled.mechanisms: SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol: PLAIN
sasl.mechanism.controller.protocol: PLAIN
{{- /* SCRAM's users are in the metadata, which the nodes can only read after they have logged in to each other. */}}
{{- range list "nodes" "controller" }}
listener.name.{{ . }}.sasl.enabled.mechanisms: PLAIN
listener.name.{{ . }}.plain.sasl.jaas.config: org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="${directory:/etc/blumfeld-auth:node}" user_node="${directory:/etc/blumfeld-auth:node}";
{{- end }}
{{- end }}
{{- if .Values.services.registry.enabled }}
confluent.schema.registry.url: {{ ternary "https" "http" .Values.tls.enabled }}://{{ $name }}-registry.{{ .Release.Namespace }}.svc:8081
{{- if .Values.tls.enabled }}
confluent.schema.registry.ssl.truststore.location: /etc/blumfeld-tls/ca.crt
{{- end }}
{{- if .Values.auth.enabled }}
confluent.basic.auth.user.info: registry:${directory:/etc/blumfeld-auth:registry}
{{- end }}
{{- end }}
{{- end }}

{{/* The host at which clients outside reach a node. Takes (list ROOT NUMBER), as does the next. */}}
{{- define "blumfeld.externalHost" -}}
{{- $hosts := (first .).Values.external.hosts -}}
{{- $count := int (first .).Values.nodes.count -}}
{{- if and (ne (len $hosts) $count) (not (and (eq (first .).Values.external.type "NodePort") (eq (len $hosts) 1))) -}}
{{- fail (printf "external.hosts has %d names, and needs one for each of the %d nodes" (len $hosts) $count) -}}
{{- end -}}
{{ index $hosts (ternary 0 (last .) (eq (len $hosts) 1)) }}
{{- end }}

{{- define "blumfeld.ownSettings" -}}
{{- $root := first . -}}
{{- $number := last . -}}
{{- $external := $root.Values.external -}}
{{- $isController := lt $number (int $root.Values.nodes.controllers) -}}
{{- $host := printf "%s-broker-%d.%s" (include "blumfeld.name" $root) $number (include "blumfeld.domain" (list $root "broker")) -}}
node.id={{ add1 $number }}
process.roles=broker{{ if $isController }},controller{{ end }}
listeners=CLIENTS://0.0.0.0:9092,NODES://0.0.0.0:9091{{ if $isController }},CONTROLLER://0.0.0.0:9093{{ end }}{{ if $external.enabled }},EXTERNAL://0.0.0.0:9094{{ end }}
advertised.listeners=CLIENTS://{{ $host }}:9092,NODES://{{ $host }}:9091{{ if $isController }},CONTROLLER://{{ $host }}:9093{{ end }}
{{- if $external.enabled -}}
,EXTERNAL://{{ include "blumfeld.externalHost" . }}:{{ ternary (add $external.firstNodePort $number) 9094 (eq $external.type "NodePort") }}
{{- end }}
{{- end }}
