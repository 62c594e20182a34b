// The broker that the check kills and pauses: one node with its data on disk, and with short sessions.
import { startBroker } from "blumfeld";
import { type BrokerPlan, heartbeatIntervalMs, sessionTimeoutMs } from "./plan.ts";

const { dataDirectory, port } = JSON.parse(process.argv[2]!) as BrokerPlan;

await startBroker({
  storage: "file",
  dataDirectory,
  port,
  properties: {
    "group.min.session.timeout.ms": sessionTimeoutMs,
    "group.initial.rebalance.delay.ms": 0,
    "group.streams.min.session.timeout.ms": sessionTimeoutMs,
    "group.streams.session.timeout.ms": sessionTimeoutMs,
    "group.streams.min.heartbeat.interval.ms": heartbeatIntervalMs,
    "group.streams.heartbeat.interval.ms": heartbeatIntervalMs,
    "group.streams.initial.rebalance.delay.ms": 0,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": 500,
    "log.retention.ms": -1,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
  },
});
