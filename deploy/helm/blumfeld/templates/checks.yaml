{{- /* Refuses combinations of values that cannot work. values.schema.json checks each value alone. */ -}}
{{- $count := int .Values.nodes.count -}}
{{- if gt (int .Values.nodes.controllers) $count -}}
{{- fail (printf "nodes.controllers is %d, but nodes.count is only %d" (int .Values.nodes.controllers) $count) -}}
{{- end -}}
{{- $open := ternary (list "external.enabled") (list) .Values.external.enabled -}}
{{- range $name, $service := include "blumfeld.services" . | fromYaml -}}
{{- if and $service.isSingle (gt (int $service.replicas) 1) -}}
{{- fail (printf "services.%s.replicas must be 1: its instances would not share their sessions" $name) -}}
{{- end -}}
{{- if and (eq $name "catalog") (not $service.settings.warehouse) -}}
{{- fail "services.catalog.settings.warehouse is missing; set it to s3://BUCKET/PREFIX, or to a folder that all writers and readers mount" -}}
{{- end -}}
{{- if ne $service.serviceType "ClusterIP" }}{{ $open = append $open (printf "services.%s.serviceType" $name) }}{{ end -}}
{{- end -}}
{{- if and $open (not (and .Values.tls.enabled .Values.auth.enabled)) (not .Values.external.allowInsecure) -}}
{{- fail (printf "%s opens the cluster without TLS or without logins; enable tls and auth, or set external.allowInsecure" (first $open)) -}}
{{- end -}}
