// The broker that `npm run check -- crash` kills: one node with its data on disk. Prints "ready" when clients can connect.
import { createProcessLogger, startBroker } from "blumfeld";
import type { CrashBrokerPlan } from "./kill-loop.ts";

const { dataDirectory, port, properties } = JSON.parse(process.argv[2]!) as CrashBrokerPlan;

await startBroker({
  storage: "file",
  dataDirectory,
  port,
  logger: createProcessLogger({ level: "error", isTerminal: false }),
  properties: {
    "log.retention.ms": -1,
    // Small values, so that a run rolls, indexes, compacts and recovers several segments.
    "log.segment.bytes": 1_048_576,
    "log.cleaner.backoff.ms": 300,
    "log.segment.delete.delay.ms": 1000,
    "log.flush.offset.checkpoint.interval.ms": 500,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    ...properties,
  },
});
process.stdout.write("ready\n");
