// How long `blum standby promote` takes from its start to its end, for topics with ten partitions and a group each.
import { Admin } from "@blumfeld/client";
import { until } from "../../compat/members/member.ts";
import { run } from "../../compat/runner/process.ts";
import { createTopic } from "../load/drive.ts";
import type { Figure } from "../measure.ts";
import { blum } from "../service-process.ts";
import { blumSeconds, recordBytes, TwoClusters } from "./two-clusters.ts";

export const switchFigures: readonly Figure[] = [
  { name: "planned switch of 1,000 partitions", unit: "s", better: "lower", bound: 5 },
];

const partitionCount = 10;
const batchBytes = 16 * recordBytes;

export async function measureSwitch(topicCount: number): Promise<number[]> {
  await using clusters = await TwoClusters.start();
  await using admin = new Admin({ bootstrapServers: clusters.source.broker.bootstrap });
  for (let number = 0; number < topicCount; number++) {
    const topic = `topic-${number}`;
    await createTopic(clusters.source.target, topic, partitionCount);
    await clusters
      .writer(topic, partitionCount, batchBytes)
      .send({ bytesMax: 2 * partitionCount * batchBytes, secondsMax: 60 });
    const offsets = Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition, offset: 1 }));
    await admin.alterGroupOffsets(`group-${number}`, offsets);
  }
  clusters.startStandby();
  const inStandby = ["-b", clusters.target.broker.bootstrap];
  await until(
    "a drill",
    120_000,
    async () => (await run(process.execPath, [blum, "standby", "drill", ...inStandby])).code === 0,
  );
  return [await blumSeconds("standby", "promote", ...inStandby, "--yes")];
}
