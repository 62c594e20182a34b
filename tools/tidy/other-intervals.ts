// Times that look like the interval of a periodic check to the rule in housekeeping.ts, each with the reason why tests
// do not shorten it.

const age = "it is the age at which something expires";
const once = "it is a single wait after an event";
const keepAlive = "it paces signs of life, on which a peer's timeout depends";
const logLines = "it only limits log lines";
const metric = "it is the window of a metric";
const ofClients = "it is what the protocol tells clients";

/** By file and name. */
export const otherConstants: Readonly<Record<string, string>> = {
  "apps/console/service/watch/cluster-view.ts newSettingsEveryMs": age,
  "apps/console/service/watch/cluster-view.ts settingsEveryMs": age,
  "apps/server/core-watch.ts sampleMs": metric,
  "broker/base/limited-log.ts limitedLogPeriodMs": logLines,
  "broker/delivery/partition-delivery.ts sleepMsMax": "it bounds a timer that is set for the next due record",
  "broker/handlers/88-streams-group-heartbeat.ts taskOffsetIntervalMs": ofClients,
  "broker/replication/cleaned-offsets.ts askIntervalMsMax": "it bounds log.cleaner.backoff.ms, which follows the pace",
  "broker/telemetry/client-telemetry.ts pushIntervalMsDefault": ofClients,
  "core/base/silence.ts silenceMs": keepAlive,
  "core/controller/decide/client-metrics-settings.ts intervalMsMax": ofClients,
  "core/model/cluster-role.ts roleCheckMs": "role-watch.ts passes it through housekeepingMs",
  "platform/sql/failover/failover.ts graceMs": once,
  "platform/sql/jobs/job-guarantee.ts checkpointIntervalMsMax": "it is compared with a user's setting",
  "platform/streams/runtime/default-guarantee.ts commitIntervalMsMax": "it is compared with a user's setting",
  "core/coordinator/group/consumer/consumer-heartbeat.ts metadataRefreshIntervalMs": age,
  "core/coordinator/group/consumer/consumer-regexes.ts regexIntervalMsMax": age,
  "core/freshness/marks.ts markIntervalMs": "keepMarking passes its pause through housekeepingMs",
  "core/freshness/marks.ts markIntervalMsMax": "it bounds that pause",
  "core/quorum/epoch-allowance.ts epochPeriodMs": "it is the window of a rate limit",
  "core/replication/bucket-health.ts probeIntervalMs": "it is the backoff after a failure",
  "host/metrics/process-metrics.ts utilizationPeriodMs": metric,
  "host/security/tls-source.ts fileCheckMs": age,
  "platform/connect/runtime/errors/task-retrier.ts slowCallMs": once,
  "platform/connect/runtime/sink/offset-renewal.ts renewalIntervalMs": "it is the age at which a confirmation expires",
  "platform/connect/runtime/tasks/managed-task.ts failureShownMs": age,
  "platform/connectors/mysql-cdc/reader/run.ts signEveryMsMax": keepAlive,
  "platform/ksql/server/reads/peers.ts rejoinMs": once,
  "platform/mqtt/kafka/kafka-user.ts crowdedMs": age,
  "platform/mqtt/kafka/kafka-user.ts permissionMsMax": age,
  "platform/mqtt/kafka/message-writer.ts lossLoggedMs": logLines,
  "platform/rest-proxy/consume/consumer-instance.ts autoCommitMs": once,
  "platform/rest-proxy/consume/consumer-instance.ts idleMs": age,
  "platform/rest-proxy/stream/event-stream.ts quietMs": keepAlive,
  "platform/service/http/web-socket.ts askMs": keepAlive,
  "platform/service/login/recent-answer.ts recheckMs": "it is a login's age; the timer in rights.ts follows the pace",
  "platform/sql/connectors/kafka/cluster-watch.ts patienceMs": once,
  "platform/streams/runtime/metrics.ts periodMs": metric,
  "core/model/timestamp-limits.ts warningIntervalMs": logLines,
};

export const otherSettings: readonly (readonly [name: RegExp, reason: string])[] = [
  [/heartbeat|keep\.alive|^metadata\.max\.idle\./, keepAlive],
  [/\.bytes$/, "it is a size"],
  [/^interval\.ms$|\.assignment\./, ofClients],
  [/^metadata\.log\.max\.snapshot\.|min-cleanup-interval$|failure-rate-interval$|^timestamp\.delay\./, age],
  [/^(offset\.flush|transaction\.boundary|iceberg\.control\.commit|execution\.checkpointing)\./, "it sizes commits"],
  [/^(rotate|sink\.rolling-policy|sink\.(bulk|buffer)-flush)\./, "it sizes a sink's files or batches"],
  [/^(max|request|poll|s3\.poll)\.interval|monitor-interval$|watermark/, "it decides what a source emits, and when"],
];
