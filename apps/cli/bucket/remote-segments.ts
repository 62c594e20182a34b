// The segments that a cluster has in remote storage.
import { Consumer } from "@blumfeld/client";
import { decodeRemoteLogRecord } from "@blumfeld/core/protocol";
import { RemoteLogStore, remoteLogMetadataTopic } from "@blumfeld/core/tiering";
import { type ConnectionFlags, clientOptionsOf, withAdmin } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";

/**
 * Reads the topic in which brokers record what is in remote storage, from start to end. The result is empty if the topic does not exist, because then nothing
 * was ever copied.
 */
export async function readMetadata(io: CliIo, flags: ConnectionFlags): Promise<RemoteLogStore> {
  const store = new RemoteLogStore();
  const isThere = await withAdmin(io, flags, async (admin) => {
    const topics = await admin.listTopics();
    return topics.some(({ name }) => name === remoteLogMetadataTopic);
  });
  if (!isThere) return store;
  const consumer = new Consumer({ ...(await clientOptionsOf(io, flags)), autoOffsetReset: "earliest" });
  try {
    const partitions = await consumer.partitionsFor(remoteLogMetadataTopic);
    consumer.assign(
      partitions.map(({ partition }) => ({ topic: remoteLogMetadataTopic, partition, startAt: "beginning" })),
    );
    for await (const batch of consumer.batches({ until: "end" }))
      for (const { value } of batch) if (value !== null) store.replay(decodeRemoteLogRecord(value));
    return store;
  } finally {
    await consumer.close();
  }
}
