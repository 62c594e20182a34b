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
{{- if and $service.hasSecrets ($root.Values.secrets).existingSecret }}
blumfeld.secrets.key.file: /etc/blumfeld-secrets/secrets.key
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
{{- if ($root.Values.checkpoints).bucket }}
execution.checkpointing.dir: {{ quote $root.Values.checkpoints.bucket }}
s3.endpoint: {{ $root.Values.checkpoints.endpoint | default "" | quote }}
{{- else if ($root.Values.checkpoints).existingClaim }}
execution.checkpointing.dir: /var/lib/checkpoints
{{- end }}
{{- if gt (int $service.replicas) 1 }}
sql-gateway.group.id: default
{{- end }}
{{- else if eq $part "ksql" }}
ksql.streams.state.dir: /var/lib/blumfeld/state
{{- else if eq $part "balancer" }}
mode: advise
{{- else if eq $part "console" }}
blumfeld.cluster.label: {{ quote $root.Release.Name }}
blumfeld.hosts: {{ concat (list "localhost" (printf "%s-console.%s.svc" $name $root.Release.Namespace)) (include "blumfeld.hosts" $service | fromJsonArray) | join "," | quote }}
{{- end }}
{{- end }}

{{/* Why a service may answer requests without a login, or nothing if it does not. Takes (list ROOT NAME). */}}
{{- define "blumfeld.withoutLogins" -}}
{{- $service := get (include "blumfeld.services" (first .) | fromYaml) (last .) -}}
{{- $reasons := ternary (list) (list "auth.enabled is false") (first .).Values.auth.enabled -}}
{{- range $name, $value := $service.settings -}}
{{- $isOff := and (hasSuffix "authentication.method" $name) (not (has (toString $value | upper) (list "BASIC" "BEARER"))) -}}
{{- $isSkipped := and (hasSuffix "authentication.skip.paths" $name) $value (not (has (toString $value) (list "/health" "[/health]"))) -}}
{{- if or $isOff $isSkipped }}{{ $reasons = append $reasons (printf "its setting %s is %s" $name (toJson $value)) }}{{ end -}}
{{- end -}}
{{- /* A variable overrides the file, and its value may come from a Secret that the chart cannot read. */ -}}
{{- range $service.env -}}
{{- if regexMatch "AUTHENTICATION_(METHOD|SKIP_PATHS)$" (upper .name) }}{{ $reasons = append $reasons (printf "its env sets %s" .name) }}{{ end -}}
{{- end -}}
{{ join " and " $reasons }}
{{- end }}
