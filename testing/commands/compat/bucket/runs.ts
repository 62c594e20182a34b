// The runs of `npm run check -- compat bucket`: replication through SeaweedFS, judged by Apache Kafka and franz-go.
import { fetchSeaweed } from "../connect/lake.ts";
import type { ConnectRun } from "../connect/runs.ts";

export const bucketRuns: readonly ConnectRun[] = ["kafka", "kafka-tools", "franz-go"].map((name) => ({
  name: `bucket-${name}`,
  file: `../bucket/${name}.long`,
  needs: [fetchSeaweed],
}));
