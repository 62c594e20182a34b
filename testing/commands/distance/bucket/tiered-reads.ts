// One consumer reads a topic whose records are only in a distant bucket.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { until } from "../../../support/waiting.ts";
import { s3Properties } from "../../compat/tier/moto.ts";
import { distances } from "../work.ts";
import { bucketName, type Cost, DistantBucket, withBroker } from "./site.ts";

const topic = "clicks";
const value = Buffer.alloc(16_000);
/** Near the largest that a broker takes by default. Large batches need the most memory for each partition. */
const batchBytes = 1_000_000;

export async function tieredReadCost(
  partitionCount: number,
  partitionBytes: number,
): Promise<Cost & { readonly readBytes: number }> {
  await using bucket = await DistantBucket.start();
  const properties = { ...s3Properties(bucket.endpoint, bucketName), "log.initial.task.delay.ms": 500 };
  const recordCount = Math.floor(partitionBytes / value.length);
  const partitions = Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }));
  return await withBroker(properties, async (bootstrapServers) => {
    await using admin = new Admin({ bootstrapServers });
    await using producer = new Producer({ bootstrapServers, batchBytes });
    await admin.createTopic({ name: topic, partitions: partitionCount, configs: { "remote.storage.enable": "true" } });
    for (const one of partitions) await producer.send(Array.from({ length: recordCount }, () => ({ ...one, value })));
    const changes = [{ name: "local.retention.ms", operation: "set", value: "1" } as const];
    await admin.alterConfigs([{ type: "topic", name: topic, changes }]);
    const localStarts = () => admin.listOffsets(partitions.map((one) => ({ ...one, spec: "earliest-local" })));
    await until(async () => (await localStarts()).every(({ offset }) => offset === recordCount), { interval: 200 });
    await using consumer = new Consumer({ bootstrapServers });
    let readCount = 0;
    const cost = await bucket.costOf(distances.bucket, async () => {
      await consumer.assign(partitions.map((one) => ({ ...one, startAt: "beginning" })));
      for await (const _ of consumer) if (++readCount === partitionCount * recordCount) break;
    });
    if (readCount !== partitionCount * recordCount) throw new Error(`the consumer has read ${readCount} records`);
    return { ...cost, readBytes: readCount * value.length };
  });
}
