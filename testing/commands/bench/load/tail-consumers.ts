// Consumers that follow the end of partitions with incremental fetch sessions, and a producer that writes as fast as
// all of them receive its records. Each consumer compares every batch with what the producer sent.
import { batchAt } from "@blumfeld/core/model";
import type { Done, Target } from "./drive.ts";
import { endOffsets } from "./end-offsets.ts";
import type { Batch } from "./frames.ts";
import { type Limits, RequestCycle } from "./produce-requests.ts";
import { whileProgress } from "./progress.ts";
import { RawConnection } from "./raw-connection.ts";
import { SessionFetchFrame } from "./session-fetch-frame.ts";

export type TailLoad = {
  readonly topic: string;
  readonly partitionCount: number;
  /** Each group reads every record. Its members share the partitions. */
  readonly groupCount: number;
  readonly memberCount: number;
  readonly batch: Batch;
  readonly partitionsPerRequest: number;
  /** How many of its requests the producer may be ahead of the consumers. */
  readonly requestsAheadMax: number;
};

/** The fields of a partition in a fetch response, from its index to the size of its records. */
const fetchedPartitionBytes = 42;
const finalEpoch = -1;

class TailConsumer {
  readonly connection: RawConnection;
  readonly #load: TailLoad;
  readonly #frame: SessionFetchFrame;
  readonly #offsets: Map<number, number>;
  #sessionId = 0;
  #epoch = 0;

  constructor(connection: RawConnection, load: TailLoad, offsets: Map<number, number>) {
    this.connection = connection;
    this.#load = load;
    this.#offsets = offsets;
    this.#frame = new SessionFetchFrame(load.topic, offsets.size);
    for (const [partition, offset] of offsets) this.#frame.add(partition, offset);
  }

  /** Sends a fetch with the partitions whose offsets have changed. */
  fetch(waitMsMax: number): void {
    this.connection.send(this.#frame.take(this.#sessionId, this.#epoch++, waitMsMax));
  }

  /** Frees the session's place in the broker's cache. */
  endSession(): void {
    this.connection.send(this.#frame.take(this.#sessionId, finalEpoch, 0));
  }

  /** Checks a response and returns the number of its batches. */
  take(response: Buffer): number {
    if (response.readInt16BE(8) !== 0) throw new Error(`fetch: error ${response.readInt16BE(8)}`);
    this.#sessionId = response.readInt32BE(10);
    if (this.#sessionId === 0) throw new Error("fetch: the broker keeps no session");
    let batchCount = 0;
    for (let topics = response.readInt32BE(14), at = 18; topics > 0; topics--) {
      at += 2 + response.readInt16BE(at) + 4;
      for (let partitions = response.readInt32BE(at - 4); partitions > 0; partitions--) {
        const partition = response.readInt32BE(at);
        const error = response.readInt16BE(at + 4);
        if (error !== 0) throw new Error(`fetch from partition ${partition}: error ${error}`);
        at += fetchedPartitionBytes;
        const end = at + Math.max(0, response.readInt32BE(at - 4));
        if (end > at) batchCount += this.#takeBatches(partition, response, at, end);
        at = end;
      }
    }
    return batchCount;
  }

  #takeBatches(partition: number, response: Buffer, start: number, end: number): number {
    const { bytes, recordCount } = this.#load.batch;
    let offset = this.#offsets.get(partition)!;
    for (let at = start; at < end; at += bytes.length, offset += recordCount) {
      const isSame = bytes.compare(response, at + batchAt.magic, at + bytes.length, batchAt.magic) === 0;
      if (!isSame || response.readUInt32BE(at + 4) !== offset)
        throw new Error(`fetch from partition ${partition}: not the batch that was written at offset ${offset}`);
    }
    this.#offsets.set(partition, offset);
    this.#frame.add(partition, offset);
    return (end - start) / bytes.length;
  }
}

/** Calls `onResponse` for the next responses of the connection, and passes what it throws to `fail`. */
function listen(
  connection: RawConnection,
  fail: (error: unknown) => void,
  onResponse: (response: Buffer) => void,
): void {
  connection.onResponse = (response) => {
    try {
      onResponse(response);
    } catch (error) {
      fail(error);
    }
  };
}

/** Resolves when the producer has reached a limit and every consumer has all records and has ended its session. */
function follow(
  load: TailLoad,
  { bytesMax, secondsMax }: Limits,
  { connection, consumers, cycle }: { connection: RawConnection; consumers: TailConsumer[]; cycle: RequestCycle },
  received: { batchCount: number; seconds: number },
): Promise<void> {
  const batchesPerRequest = load.partitionsPerRequest * load.groupCount;
  const startedMs = performance.now();
  let dueCount = 0;
  let isOver = false;
  let memberCount = consumers.length;
  return new Promise((resolve, reject) => {
    const produce = (): void => {
      const aheadMax = (load.requestsAheadMax - 1) * batchesPerRequest;
      while (!isOver && dueCount - received.batchCount <= aheadMax && cycle.inFlight < load.requestsAheadMax) {
        connection.send(cycle.next().frame);
        dueCount += batchesPerRequest;
        isOver = dueCount * load.batch.bytes.length >= bytesMax || performance.now() - startedMs > secondsMax * 1000;
      }
    };
    listen(connection, reject, (response) => {
      const request = cycle.take(response);
      if (request instanceof Error) throw request;
      produce();
    });
    for (const consumer of consumers) {
      listen(consumer.connection, reject, (response) => {
        const count = consumer.take(response);
        received.batchCount += count;
        if (count > 0) received.seconds = (performance.now() - startedMs) / 1000;
        produce();
        if (!isOver || received.batchCount < dueCount) return consumer.fetch(500);
        listen(consumer.connection, reject, () => --memberCount === 0 && resolve());
        consumer.endSession();
      });
      consumer.fetch(0);
    }
  });
}

/** Runs the load. The limits and the result count what the consumers receive. */
export async function tail(target: Target, load: TailLoad, limits: Limits): Promise<Done> {
  const { batch, memberCount, partitionsPerRequest, requestsAheadMax, topic } = load;
  const partitions = [...Array(load.partitionCount).keys()];
  const ends = [...(await endOffsets(target, topic, partitions))];
  const plan = { batches: [batch], partitionsPerRequest, inFlight: requestsAheadMax, acks: 1 };
  const cycle = new RequestCycle({ target, topic, partitions }, plan);
  const connections = [await cycle.open()];
  try {
    const consumers: TailConsumer[] = [];
    const responseBytesMax = requestsAheadMax * partitionsPerRequest * (batch.bytes.length + fetchedPartitionBytes);
    for (let index = 0; index < load.groupCount * memberCount; index++) {
      const connection = await RawConnection.open(target.host, target.port, undefined, responseBytesMax);
      connections.push(connection);
      const own = ends.filter(([partition]) => partition % memberCount === index % memberCount);
      consumers.push(new TailConsumer(connection, load, new Map(own)));
    }
    const received = { batchCount: 0, seconds: 0 };
    const work = follow(load, limits, { connection: connections[0]!, consumers, cycle }, received);
    await whileProgress(work, connections, () => received.batchCount);
    const { batchCount, seconds } = received;
    const requests = batchCount / load.groupCount / partitionsPerRequest;
    return { bytes: batchCount * batch.bytes.length, records: batchCount * batch.recordCount, requests, seconds };
  } finally {
    for (const connection of connections) connection.close();
  }
}
