// Generates a Grafana dashboard for each service in docs/grafana. The two for the brokers are written directly.
import { serviceTable } from "@blumfeld/cli/services/service-table.ts";

/** In a query, `{}` stands for the chosen instances of the service. `legend`: the labels that name a line. */
type Panel = readonly [title: string, unit: string, query: string, legend?: string];

const rate = (metric: string, by = "instance"): string => `sum by (${by}) (rate(${metric}[$__rate_interval]))`;
const perConnector = (title: string, metric: string): Panel => [
  title,
  "ops",
  rate(`${metric}{}`, "connector"),
  "connector",
];

const ofEveryService: readonly Panel[] = [
  ["Healthy", "bool", "blumfeld_service_healthy{}"],
  ["Requests by status", "reqps", rate("blumfeld_http_requests_total{}", "status"), "status"],
  [
    "Request time, 99th percentile",
    "s",
    `histogram_quantile(0.99, ${rate("blumfeld_http_request_seconds_bucket{}", "route, le")})`,
    "route",
  ],
  ["Connections", "none", "blumfeld_http_connections{}"],
  ["CPU", "percentunit", rate("process_cpu_seconds_total{}")],
  ["Memory", "bytes", "process_resident_memory_bytes{}"],
  ["Longest delay of the event loop", "s", "nodejs_eventloop_lag_max_seconds{}"],
];
const byRoute: Panel = [
  "Requests by route",
  "reqps",
  rate("blumfeld_http_requests_total{}", "method, route"),
  "method route",
];

const panelsOf: Readonly<Record<string, readonly Panel[]>> = {
  registry: [byRoute],
  connect: [
    ["Failed tasks", "none", "sum by (connector) (1 - kafka_connect_connector_task_running{})", "connector"],
    ["Tasks", "none", "kafka_connect_worker_task_count{}"],
    perConnector("Records from sources", "kafka_connect_source_task_source_record_write_total"),
    perConnector("Records to sinks", "kafka_connect_sink_task_sink_record_send_total"),
    perConnector("Skipped records", "kafka_connect_task_error_total_records_skipped"),
    perConnector("Dead letters", "kafka_connect_task_error_deadletterqueue_produce_requests"),
    [
      "Time of a sink's batch",
      "ms",
      "max by (connector) (kafka_connect_sink_task_put_batch_avg_time_ms{})",
      "connector",
    ],
  ],
  rest: [
    ["Records produced", "ops", rate("blumfeld_rest_records_stored_total{}")],
    ["Records refused", "ops", rate("blumfeld_rest_records_refused_total{}")],
    ["Consumer instances", "none", "blumfeld_rest_consumer_instances{}"],
    ["Open streams", "none", "blumfeld_rest_streams{}"],
    byRoute,
  ],
  mqtt: [
    ["Connected clients", "none", "blumfeld_mqtt_connections{}"],
    ["Sessions", "none", "blumfeld_mqtt_sessions{}"],
    ["Messages from clients", "ops", rate("blumfeld_mqtt_received_messages_total{}")],
    ["Messages to clients", "ops", rate("blumfeld_mqtt_sent_messages_total{}")],
    ["Lost messages", "ops", rate("blumfeld_mqtt_lost_messages_total{}")],
    ["Waiting for Kafka", "bytes", "blumfeld_mqtt_unwritten_bytes{}"],
    ["Retained messages", "none", "blumfeld_mqtt_retained_messages{}"],
  ],
  sql: [
    ["Jobs by state", "none", "sum by (state) (blumfeld_sql_job_state{})", "state"],
    ["Restarts in 15 minutes", "none", "increase(blumfeld_sql_job_restarts_total{}[15m])", "job_name"],
    ["Rows read", "ops", rate("blumfeld_sql_job_rows_total{}", "job_name"), "job_name"],
    ["Lag in records", "none", "blumfeld_sql_job_pending_records{}", "job_name"],
    ["Dropped rows", "ops", rate("blumfeld_sql_job_dropped_rows_total{}", "job_name"), "job_name"],
    ["State", "bytes", "blumfeld_sql_job_state_bytes{}", "job_name"],
    ["Checkpoints in 15 minutes", "none", "increase(blumfeld_sql_job_checkpoints_total{}[15m])", "job_name"],
  ],
  ksql: [
    ["Persistent queries by state", "none", "sum by (state) (blumfeld_ksql_query_state{})", "state"],
    ["Records read", "ops", rate("blumfeld_ksql_query_records_total{}", "query"), "query"],
    ["Skipped records", "ops", rate("blumfeld_ksql_query_skipped_total{}", "query, reason"), "query reason"],
    ["Pull queries", "reqps", rate("blumfeld_ksql_pull_queries_total{}")],
    ["Push queries", "none", "blumfeld_ksql_push_queries{}"],
  ],
  catalog: [["Tables", "none", "catalog_tables{}"], byRoute],
  balancer: [
    ["Moves in progress", "none", "blumfeld_balancer_moves_running{}"],
    ["Moves planned", "none", "blumfeld_balancer_moves_planned{}"],
    ["Moves ended", "ops", rate("blumfeld_balancer_moves_total{}", "outcome"), "outcome"],
    ["Copied", "Bps", rate("blumfeld_balancer_copied_bytes_total{}")],
    ["Throttle for each broker", "Bps", "blumfeld_balancer_throttle_bytes{}"],
    ["Findings that no move can fix", "none", "blumfeld_balancer_obstacles{}"],
  ],
  console: [byRoute],
};

// biome-ignore lint/suspicious/noTemplateCurlyInString: this is a variable of Grafana.
const datasource = { type: "prometheus", uid: "${datasource}" };

function dashboardOf(name: string, title: string): string {
  const ofService = `blumfeld_service="${name}"`;
  const variable = (label: string, shown: string) => ({
    name: label,
    label: shown,
    type: "query",
    datasource,
    query: `label_values(up{${ofService}}, ${label})`,
    refresh: 2,
    includeAll: true,
    multi: true,
    allValue: ".*",
    current: { text: "All", value: "$__all" },
  });
  const panels = [...panelsOf[name]!, ...ofEveryService].map(([heading, unit, query, legend = "instance"], at) => ({
    id: at + 1,
    title: heading,
    type: "timeseries",
    datasource,
    gridPos: { h: 8, w: 12, x: (at % 2) * 12, y: Math.floor(at / 2) * 8 },
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    targets: [
      {
        refId: "A",
        expr: query.replaceAll("{}", () => `{${ofService}, job=~"$job", instance=~"$instance"}`),
        legendFormat: legend.replaceAll(/\w+/g, "{{$&}}"),
      },
    ],
  }));
  const source = { name: "datasource", type: "datasource", query: "prometheus", label: "Data source" };
  const dashboard = {
    uid: `blumfeld-${name}`,
    title: `Blumfeld: ${title}`,
    tags: ["kafka", "blumfeld"],
    schemaVersion: 39,
    refresh: "30s",
    time: { from: "now-1h", to: "now" },
    templating: { list: [source, variable("job", "Cluster"), variable("instance", "Instance")] },
    panels,
  };
  return `${JSON.stringify(dashboard, null, 2)}\n`;
}

/** The dashboards by their paths in docs. */
export const dashboardDocuments = (): Record<string, string> =>
  Object.fromEntries(serviceTable.map(({ name, title }) => [`grafana/service-${name}.json`, dashboardOf(name, title)]));
