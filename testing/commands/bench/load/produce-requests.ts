// Produce requests that are built once and sent in a cycle. Each response is checked for every partition: it has no
// error, and its offset shows that the broker appended the batch.
import type { Done, Target } from "./drive.ts";
import { type Batch, producedPartitionBytes, produceErrorAt, produceFrameOf, setCorrelationId } from "./frames.ts";
import { type ProducerIdentity, sequencer } from "./idempotence.ts";
import { whileProgress } from "./progress.ts";
import { RawConnection, responseHeadBytes } from "./raw-connection.ts";

/** One connection, and the partitions to which it writes in turn. */
export type Writer = {
  readonly target: Target;
  readonly topic: string;
  readonly partitions: readonly number[];
  /** Makes the writer an idempotent producer. */
  readonly producer?: ProducerIdentity;
};

export type ProducePlan = {
  readonly writers: readonly Writer[];
  readonly batches: readonly Batch[];
  readonly partitionsPerRequest: number;
  /** How many requests each connection has in flight. */
  readonly inFlight: number;
  readonly acks: number;
};

/**
 * A load ends after this many bytes of batches, counted before compression, or this many seconds, whichever comes
 * first.
 */
export type Limits = { readonly bytesMax: number; readonly secondsMax: number };

type Part = {
  readonly partition: number;
  readonly recordCount: number;
  readonly setSequence: ((sequence: number) => void) | null;
};
export type ReadyRequest = {
  readonly frame: Buffer;
  readonly parts: readonly Part[];
  readonly plainBytes: number;
  readonly recordCount: number;
};

function readyRequest(
  writer: Writer,
  partitions: readonly number[],
  batches: readonly Batch[],
  acks: number,
): ReadyRequest {
  const contents = partitions.map((partition, index) => ({ partition, batch: batches[index]!.bytes }));
  const frame = produceFrameOf(writer.topic, contents, acks);
  let end = batches.reduce((at, { bytes }) => at - 8 - bytes.length, frame.length);
  const parts = batches.map(({ bytes, recordCount }, index) => {
    end += 8 + bytes.length;
    const setSequence = writer.producer ? sequencer(frame.subarray(end - bytes.length, end), writer.producer) : null;
    return { partition: partitions[index]!, recordCount, setSequence };
  });
  return {
    frame,
    parts,
    plainBytes: batches.reduce((sum, batch) => sum + (batch.plainBytes ?? batch.bytes.length), 0),
    recordCount: batches.reduce((sum, batch) => sum + batch.recordCount, 0),
  };
}

/** The requests of one writer. */
export class RequestCycle {
  readonly writer: Writer;
  readonly #requests: ReadyRequest[] = [];
  readonly #errorAt: number;
  readonly #sequences: Int32Array;
  /** For each partition, the base offset of the last acknowledged batch. */
  readonly #offsets: Float64Array;
  #sent = 0;
  #answered = 0;

  constructor(writer: Writer, { acks, batches, inFlight, partitionsPerRequest }: Omit<ProducePlan, "writers">) {
    this.writer = writer;
    this.#errorAt = produceErrorAt(writer.topic);
    this.#sequences = new Int32Array(Math.max(...writer.partitions) + 1);
    this.#offsets = new Float64Array(this.#sequences.length).fill(-1);
    // The cycle is longer than what can be in flight, because a frame must not change while the socket still holds it.
    for (let used = 0; this.#requests.length <= inFlight || used < batches.length;)
      for (let at = 0; at < writer.partitions.length; at += partitionsPerRequest) {
        const partitions = writer.partitions.slice(at, at + partitionsPerRequest);
        const chosen = partitions.map(() => batches[used++ % batches.length]!);
        this.#requests.push(readyRequest(writer, partitions, chosen, acks));
      }
  }

  get inFlight(): number {
    return this.#sent - this.#answered;
  }

  open(): Promise<RawConnection> {
    const { authority, host, port } = this.writer.target;
    const headBytes = responseHeadBytes + this.#requests[0]!.parts.length * producedPartitionBytes;
    return RawConnection.open(host, port, authority, headBytes);
  }

  next(): ReadyRequest {
    const request = this.#requests[this.#sent % this.#requests.length]!;
    setCorrelationId(request.frame, this.#sent++);
    if (this.writer.producer !== undefined)
      for (const { partition, recordCount, setSequence } of request.parts) {
        setSequence!(this.#sequences[partition]!);
        this.#sequences[partition]! += recordCount;
      }
    return request;
  }

  /** Checks the response to the oldest request in flight. Returns that request, or what is wrong with the response. */
  take(head: Buffer): ReadyRequest | Error {
    const request = this.#requests[this.#answered++ % this.#requests.length]!;
    const count = head.readInt32BE(this.#errorAt - 8);
    if (count !== request.parts.length)
      return new Error(`produce: a response for ${count} of ${request.parts.length} partitions`);
    for (let index = 0, at = this.#errorAt; index < count; index++, at += producedPartitionBytes) {
      const partition = head.readInt32BE(at - 4);
      const error = head.readInt16BE(at);
      if (error !== 0) return new Error(`produce to ${this.writer.topic}-${partition}: error ${error}`);
      const offset = head.readInt32BE(at + 2) * 2 ** 32 + head.readUInt32BE(at + 6);
      if (!(offset > this.#offsets[partition]!))
        return new Error(`produce to ${this.writer.topic}-${partition}: the offset ${offset} is not a new one`);
      this.#offsets[partition] = offset;
    }
    return request;
  }
}

export class ProduceRequests {
  readonly #cycles: readonly RequestCycle[];
  readonly #inFlight: number;

  constructor(plan: ProducePlan) {
    this.#cycles = plan.writers.map((writer) => new RequestCycle(writer, plan));
    this.#inFlight = plan.inFlight;
  }

  /** Sends requests as fast as the brokers answer them. A later call continues the producers' sequences. */
  async send({ bytesMax, secondsMax }: Limits): Promise<Done> {
    const connections = await Promise.all(this.#cycles.map((cycle) => cycle.open()));
    const done = { bytes: 0, requests: 0, records: 0 };
    let sentBytes = 0;
    let isOver = false;
    const timer = setTimeout(() => {
      isOver = true;
    }, secondsMax * 1000);
    const startedMs = performance.now();
    const write = (cycle: RequestCycle, connection: RawConnection): Promise<void> =>
      new Promise((resolve, reject) => {
        const fill = (): void => {
          while (cycle.inFlight < this.#inFlight && !isOver && sentBytes < bytesMax) {
            const { frame, plainBytes } = cycle.next();
            connection.send(frame);
            sentBytes += plainBytes;
          }
          if (cycle.inFlight === 0) resolve();
        };
        connection.onResponse = (head) => {
          const request = cycle.take(head);
          if (request instanceof Error) return reject(request);
          done.bytes += request.plainBytes;
          done.records += request.recordCount;
          done.requests++;
          fill();
        };
        fill();
      });
    try {
      const work = Promise.all(this.#cycles.map((cycle, index) => write(cycle, connections[index]!)));
      await whileProgress(work, connections, () => done.requests);
      return { ...done, seconds: (performance.now() - startedMs) / 1000 };
    } finally {
      clearTimeout(timer);
      for (const connection of connections) connection.close();
    }
  }

  /**
   * Sends requests on each connection at a fixed rate, whether or not responses arrive, and returns the ms from each
   * request's turn to its response. That includes the time in which a request waits for room among those in flight.
   */
  async pace(requestsPerSecond: number, seconds: number): Promise<number[]> {
    const connections = await Promise.all(this.#cycles.map((cycle) => cycle.open()));
    const total = Math.round(requestsPerSecond * seconds);
    const tookMs: number[] = [];
    const timers: NodeJS.Timeout[] = [];
    const write = (cycle: RequestCycle, connection: RawConnection, startMs: number): Promise<void> =>
      new Promise((resolve, reject) => {
        const turnsMs: number[] = [];
        let answered = 0;
        const fill = (): void => {
          const due = Math.min(total, Math.floor(((performance.now() - startMs) * requestsPerSecond) / 1000));
          while (turnsMs.length < due) turnsMs.push(performance.now());
          // `whileProgress` reports why a connection has ended.
          while (answered + cycle.inFlight < due && cycle.inFlight < this.#inFlight && connection.ended === null)
            connection.send(cycle.next().frame);
        };
        connection.onResponse = (head) => {
          const request = cycle.take(head);
          if (request instanceof Error) return reject(request);
          tookMs.push(performance.now() - turnsMs[answered]!);
          if (++answered === total) resolve();
        };
        timers.push(setInterval(fill, 1));
      });
    try {
      // The connections' turns are spread evenly.
      const nowMs = performance.now();
      const stepMs = 1000 / requestsPerSecond / connections.length;
      const work = this.#cycles.map((cycle, index) => write(cycle, connections[index]!, nowMs + index * stepMs));
      await whileProgress(Promise.all(work), connections, () => tookMs.length);
      return tookMs;
    } finally {
      for (const timer of timers) clearInterval(timer);
      for (const connection of connections) connection.close();
    }
  }
}
