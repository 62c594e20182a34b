// The loads that a benchmark puts on a broker: produce, fetch, and single requests at a fixed rate, over raw connections. Each returns what was done and in how
// many seconds. The caller measures the broker's CPU time meanwhile.
import {
  type Batch,
  createTopicFrame,
  deleteTopicFrame,
  fetchFrame,
  readFetchAnswer,
  readyBatch,
  setFetchOffset,
  topicErrorAt,
} from "./frames.ts";
import { ProduceRequests } from "./produce-requests.ts";
import { whileProgress } from "./progress.ts";
import { RawConnection } from "./raw-connection.ts";

export type Target = {
  readonly host: string;
  readonly port: number;
  /** The certificate authority's PEM. If present, connections are encrypted. */
  readonly authority?: string;
};
export type Done = {
  readonly bytes: number;
  readonly requests: number;
  readonly records: number;
  readonly seconds: number;
};

async function once(target: Target, frame: Buffer): Promise<Buffer> {
  const connection = await RawConnection.open(target.host, target.port, target.authority);
  try {
    let answered = 0;
    const answer = new Promise<Buffer>((resolve) => {
      connection.onResponse = (head) => {
        answered++;
        resolve(Buffer.from(head));
      };
    });
    connection.send(frame);
    return await whileProgress(answer, [connection], () => answered);
  } finally {
    connection.close();
  }
}

const leaderNotThere = new Set([3, 5, 6]);

export async function createTopic(
  target: Target,
  topic: string,
  partitionCount: number,
  configs: Record<string, string> = {},
): Promise<void> {
  const error = (await once(target, createTopicFrame(topic, partitionCount, configs))).readInt16BE(topicErrorAt(topic));
  if (error !== 0) throw new Error(`creating ${topic}: error ${error}`);
  // Wait until the broker leads the topic's partitions, that is, until it answers a fetch from them without an error. If there are many, only the first and the
  // last are checked.
  const watched =
    partitionCount <= watchedPartitionCountMax ? [...Array(partitionCount).keys()] : [0, partitionCount - 1];
  for (const partition of watched) await untilLed(target, topic, partition);
}

const watchedPartitionCountMax = 16;

async function untilLed(target: Target, topic: string, partition: number): Promise<void> {
  for (let attempt = 0; attempt < 500; attempt++) {
    const { error } = readFetchAnswer(await once(target, fetchFrame(topic, partition, 1, 0)), topic);
    if (error === 0) return;
    if (!leaderNotThere.has(error)) throw new Error(`fetching from ${topic}-${partition}: error ${error}`);
    await new Promise((wake) => setTimeout(wake, 20));
  }
  throw new Error(`${topic}-${partition} has no leader`);
}

export async function deleteTopic(target: Target, topic: string): Promise<void> {
  const error = (await once(target, deleteTopicFrame(topic))).readInt16BE(topicErrorAt(topic));
  if (error !== 0) throw new Error(`deleting ${topic}: error ${error}`);
}

export type ProduceLoad = {
  readonly topic: string;
  readonly partitionCount: number;
  readonly connectionCount: number;
  readonly inFlight: number;
  readonly acks: number;
  /** Stops after this many bytes of batches or this many seconds, whichever comes first. */
  readonly bytesMax: number;
  readonly secondsMax: number;
} & (
  | { readonly batchBytes: number; readonly recordBytes: number }
  /** A ready-made batch, instead of one that is built from `batchBytes` and `recordBytes`. */
  | { readonly batch: Batch }
);

/**
 * Sends one ready-made batch again and again. Each connection writes to one partition: its own index modulo the
 * partition count.
 */
export function produce(target: Target, load: ProduceLoad): Promise<Done> {
  const batch = "batch" in load ? load.batch : readyBatch(load.batchBytes, load.recordBytes);
  const writers = Array.from({ length: load.connectionCount }, (_, index) => ({
    target,
    topic: load.topic,
    partitions: [index % load.partitionCount],
  }));
  return new ProduceRequests({ ...load, writers, batches: [batch], partitionsPerRequest: 1 }).send(load);
}

export type FetchLoad = {
  readonly topic: string;
  readonly partitionCount: number;
  /** The batch size and the record size with which the topic was filled. */
  readonly batchBytes: number;
  readonly recordBytes: number;
  readonly connectionCount: number;
  readonly responseBytesMax: number;
  readonly bytesMax: number;
  readonly secondsMax: number;
};

/** Lets each connection read its partition from beginning to end, again and again. */
export async function fetch(target: Target, load: FetchLoad): Promise<Done> {
  const batch = readyBatch(load.batchBytes, load.recordBytes);
  const connections = await openAll(target, load.connectionCount);
  let bytes = 0;
  let requests = 0;
  const startedMs = performance.now();
  const over = (): boolean => bytes >= load.bytesMax || performance.now() - startedMs > load.secondsMax * 1000;
  const work = Promise.all(
    connections.map(
      (connection, index) =>
        new Promise<void>((resolve, reject) => {
          // The records are there, so the request allows no wait. If it did, tansu would sleep for half of that time before each response.
          const frame = fetchFrame(load.topic, index % load.partitionCount, load.responseBytesMax, 0);
          let offset = 0;
          connection.onResponse = (head) => {
            const answer = readFetchAnswer(head, load.topic);
            if (answer.error !== 0) return reject(new Error(`fetch at ${offset}: error ${answer.error}`));
            if (answer.recordBytes < batch.bytes.length || Number(head.readBigInt64BE(answer.recordsAt)) !== offset)
              return reject(new Error(`fetch at ${offset}: the response does not begin with the batch at that offset`));
            bytes += answer.recordBytes;
            requests++;
            if (over()) return resolve();
            offset += Math.floor(answer.recordBytes / batch.bytes.length) * batch.recordCount;
            if (offset >= answer.endOffset) offset = 0;
            setFetchOffset(frame, load.topic, offset);
            connection.send(frame);
          };
          connection.send(frame);
        }),
    ),
  );
  await whileProgress(work, connections, () => requests);
  const seconds = (performance.now() - startedMs) / 1000;
  for (const connection of connections) connection.close();
  return { bytes, requests, records: Math.floor(bytes / batch.bytes.length) * batch.recordCount, seconds };
}

export type Latency = {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  readonly requests: number;
};

/** Sends requests of one record at a fixed rate, whether or not responses arrive, and measures the time to each response. */
export async function paced(
  target: Target,
  load: {
    topic: string;
    partitionCount: number;
    recordBytes: number;
    ratePerSecond: number;
    seconds: number;
    acks: number;
  },
): Promise<Latency> {
  const writers = [{ target, topic: load.topic, partitions: [...Array(load.partitionCount).keys()] }];
  const batches = [readyBatch(0, load.recordBytes)];
  const requests = new ProduceRequests({ writers, batches, partitionsPerRequest: 1, inFlight: 4096, acks: load.acks });
  return latencyOf(await requests.pace(load.ratePerSecond, load.seconds));
}

export function latencyOf(tookMs: readonly number[]): Latency {
  const sorted = Float64Array.from(tookMs).sort();
  const at = (fraction: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * fraction))]!;
  return { p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1), requests: sorted.length };
}

function openAll(target: Target, count: number): Promise<RawConnection[]> {
  return Promise.all(
    Array.from({ length: count }, () => RawConnection.open(target.host, target.port, target.authority)),
  );
}
