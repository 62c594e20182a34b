// The runs of `npm run check -- compat standby`: standbys and backups of Apache Kafka, judged by Java's clients.
import { fetchSeaweed } from "../connect/lake.ts";
import type { ConnectRun } from "../connect/runs.ts";
import { fetchKafkaJars } from "../runner/kafka.ts";

export const standbyRuns: readonly ConnectRun[] = [
  { name: "standby-switch", folder: "standby", file: "switch.long", needs: [fetchKafkaJars] },
  { name: "standby-source", folder: "standby", file: "source.long", needs: [fetchKafkaJars] },
  { name: "standby-backup", folder: "standby", file: "backup.long", needs: [fetchKafkaJars, fetchSeaweed] },
];
