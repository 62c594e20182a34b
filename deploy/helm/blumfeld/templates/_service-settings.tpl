{{/* The port of a service. Takes (list ROOT SERVICE). */}}
{{- define "blumfeld.port" -}}
{{ ternary ((last .).securePort | default (last .).port) (last .).port (first .).Values.tls.enabled }}
{{- end }}

{{/* The settings of a service as YAML. Takes (list ROOT NAME). */}}
{{- define "blumfeld.serviceSettings" -}}
{{- $root := first . -}}
{{- $part := last . -}}
{{- $name := include "blumfeld.name" $root -}}
{{- $all := include "blumfeld.services" $root | fromYaml -}}
{{- $service := get $all $part -}}
{{- $tls := $root.Values.tls.enabled -}}
{{- $auth := $root.Values.auth.enabled -}}
{{- $http := ternary "https" "http" $tls -}}
listeners: {{ ternary (ternary "mqtts" "mqtt" $tls) $http (eq $part "mqtt") }}://0.0.0.0:{{ include "blumfeld.port" (list $root $service) }}
{{- range $key, $value := include "blumfeld.client" (list $root ($service.user | default $part)) | fromYaml }}
{{ $service.client }}{{ $key }}: {{ toJson $value }}
{{- end }}
{{ include "blumfeld.provider" $root }}
{{- if $tls }}
{{ $service.listener }}ssl.keystore.location: /etc/blumfeld-tls/tls-combined.pem
{{ $service.listener }}ssl.truststore.location: /etc/blumfeld-tls/ca.crt
{{- end }}
{{- if $auth }}
authentication.method: BASIC
authentication.skip.paths: /health
{{- end }}
{{- range $other, $setting := $service.uses }}
{{- if hasKey $all $other }}
{{ $setting }}: {{ $http }}://{{ $name }}-{{ $other }}.{{ $root.Release.Namespace }}.svc:{{ include "blumfeld.port" (list $root (get $all $other)) }}
{{- if and $tls (or (eq $other "registry") (and (eq $other "catalog") (ne $part "console"))) }}
{{ trimSuffix "url" $setting }}ssl.truststore.location: /etc/blumfeld-tls/ca.crt
{{- end }}
{{- if and (eq $other "registry") $auth }}
{{ trimSuffix "url" $setting }}basic.auth.credentials.source: SASL_INHERIT
{{- end }}
{{- end }}
{{- end }}
{{- if eq $part "registry" }}
inter.instance.protocol: {{ $http }}
{{- else if eq $part "sql" }}
state.dir: /var/lib/blumfeld/jobs
sql-gateway.catalog.dir: /var/lib/blumfeld/catalog
{{- else if eq $part "ksql" }}
ksql.streams.state.dir: /var/lib/blumfeld/state
{{- else if eq $part "balancer" }}
mode: advise
{{- else if eq $part "console" }}
blumfeld.cluster.label: {{ quote $root.Release.Name }}
blumfeld.hosts: {{ concat (list "localhost" (printf "%s-console.%s.svc" $name $root.Release.Namespace)) $service.hosts | join "," | quote }}
{{- end }}
{{- end }}
