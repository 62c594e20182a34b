// The broker that the hostile tests attack, and the checks during an attack: another connection must still write and read back (Control), and the event loop
// must not be blocked (StallWatch). The broker runs in this process.
import { readFileSync } from "node:fs";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type RunningBroker, type StartOptions, startBroker } from "blumfeld";
import { makeBatch, readBatches, WireConnection } from "../../support/wire/index.ts";

/** No input may block the event loop for longer than this. */
export const stallMsMax = 100;
const watchMs = 5;
/** Linux reports CPU times to programs in hundredths of a second, whatever its own clock is. */
const tickMicros = 10_000;

/**
 * The CPU time, in microseconds, of the thread that runs the event loop. The CPU time of the whole process would be misleading: the threads of the garbage
 * collector and of the compiler go on working while the event loop's thread only waits for a processor.
 */
function loopCpuMicros(): number {
  const { threadCpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage };
  if (threadCpuUsage !== undefined) {
    const { user, system } = threadCpuUsage.call(process);
    return user + system;
  }
  if (process.platform === "linux") {
    // Node.js 20 does not provide the thread's CPU time. Linux does, in steps of 10 ms: fields 14 and 15 of this file. The fields are split only after the
    // program's name, which may contain blanks.
    const stat = readFileSync("/proc/thread-self/stat", "latin1");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return (Number(fields[11]) + Number(fields[12])) * tickMicros;
  }
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Measures how long rounds of the event loop take. It counts CPU time, so that waiting for a busy machine does not count. */
export class StallWatch {
  worstMs = 0;
  private readonly timer: NodeJS.Timeout;

  constructor() {
    let lastMs = performance.now();
    let lastCpuMicros = loopCpuMicros();
    this.timer = setInterval(() => {
      const cpuMicros = loopCpuMicros();
      const nowMs = performance.now();
      this.worstMs = Math.max(this.worstMs, Math.min(nowMs - lastMs, (cpuMicros - lastCpuMicros) / 1000));
      lastMs = nowMs;
      lastCpuMicros = cpuMicros;
    }, watchMs);
  }

  stop(): number {
    clearInterval(this.timer);
    return this.worstMs;
  }
}

const controlTopic = "control";
const pauseMs = 10;

/** A client that writes a record and reads it back, again and again, while a test attacks the broker. */
export class Control {
  rounds = 0;
  private readonly connection: WireConnection;
  private isOver = false;
  private failure: unknown = null;
  private readonly running: Promise<void>;

  private constructor(connection: WireConnection) {
    this.connection = connection;
    this.running = this.run().catch((error: unknown) => {
      this.failure = error;
    });
  }

  static async start(port: number): Promise<Control> {
    const connection = await WireConnection.open(port);
    await createTopic(connection, controlTopic);
    return new Control(connection);
  }

  /**
   * Checks that the broker still works. Throws an error if earlier records could not be written and read back, or if
   * new ones cannot. Each round gives the broker turns for its other connections too, so a test that waits for many
   * rounds leaves it as much room for a mistake on a busy machine as on an idle one.
   */
  async check(roundCount = 2): Promise<void> {
    const lastRound = this.rounds + roundCount;
    while (this.rounds < lastRound) await this.twoRounds();
  }

  private async twoRounds(): Promise<void> {
    const { rounds } = this;
    const untilMs = performance.now() + 10_000;
    while (this.rounds < rounds + 2 && this.failure === null && performance.now() < untilMs) await pause(pauseMs);
    if (this.failure !== null) throw new Error("the control connection failed", { cause: this.failure });
    if (this.rounds < rounds + 2) throw new Error("the control connection stands still");
  }

  async stop(): Promise<void> {
    this.isOver = true;
    await this.running;
    this.connection.destroy();
    if (this.failure !== null) throw new Error("the control connection failed", { cause: this.failure });
  }

  private async run(): Promise<void> {
    while (!this.isOver) {
      const text = `record ${this.rounds}`;
      const produced = await produce(this.connection, controlTopic, 0, makeBatch([text]));
      if (produced.errorCode !== ErrorCode.NONE) throw new Error(`produce: error ${produced.errorCode}`);
      if (Number(produced.baseOffset) !== this.rounds) throw new Error(`offset ${produced.baseOffset}`);
      const fetched = await fetch(this.connection, controlTopic, 0, this.rounds);
      const value = readBatches(fetched.records)[0]?.records[0]?.value?.toString();
      if (value !== text) throw new Error(`wrote "${text}" and read "${value}"`);
      this.rounds++;
      await pause(pauseMs);
    }
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((wake) => setTimeout(wake, ms));
}

export interface Victim {
  readonly broker: RunningBroker;
  readonly control: Control;
  readonly port: number;
  open(): Promise<WireConnection>;
  /** How many connections of clients the broker has. */
  connectionCount(): Promise<number>;
  stop(): Promise<void>;
}

/** Starts a broker in memory, or with files in `dataDirectory`. */
export async function startVictim(
  properties: StartOptions["properties"] = {},
  dataDirectory: string | null = null,
): Promise<Victim> {
  const storage =
    dataDirectory === null ? ({ storage: "memory" } as const) : ({ storage: "file", dataDirectory } as const);
  const broker = await startBroker({ ...storage, port: 0, properties });
  const control = await Control.start(broker.port);
  return {
    broker,
    control,
    port: broker.port,
    open: () => WireConnection.open(broker.port),
    connectionCount: async () => Number(/^blumfeld_connections (\d+)/m.exec(await broker.metrics())?.[1]),
    async stop() {
      await control.stop();
      await broker.close();
    },
  };
}

const createTimeoutMs = 10_000;

export async function createTopic(
  connection: WireConnection,
  name: string,
  configs: Readonly<Record<string, string>> = {},
  numPartitions = 1,
): Promise<void> {
  const answer = await connection.ask(ApiKey.CreateTopics, 7, {
    topics: [
      {
        name,
        numPartitions,
        replicationFactor: 1,
        assignments: [],
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
      },
    ],
    timeoutMs: createTimeoutMs,
  });
  const { errorCode, errorMessage } = answer.topics[0]!;
  if (errorCode !== ErrorCode.NONE) throw new Error(`creating ${name}: error ${errorCode} ${errorMessage}`);
}

export interface ProduceOptions {
  readonly acks?: number;
  readonly version?: number;
  readonly transactionalId?: string | null;
  /** How long the response may take. */
  readonly msMax?: number;
}

export async function produce(
  connection: WireConnection,
  topic: string,
  partition: number,
  records: Buffer | null,
  options: ProduceOptions = {},
) {
  const request = {
    transactionalId: options.transactionalId ?? null,
    acks: options.acks ?? -1,
    timeoutMs: createTimeoutMs,
    topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
  };
  const answer = await connection.ask(ApiKey.Produce, options.version ?? 12, request, options.msMax);
  return answer.responses[0]!.partitionResponses[0]!;
}

export interface FetchOptions {
  readonly maxWaitMs?: number;
  readonly minBytes?: number;
  readonly maxBytes?: number;
  readonly currentLeaderEpoch?: number;
  readonly replicaId?: number;
}

/** Encodes a fetch request of version 11, the last that uses topic names and has the replica id as an ordinary field. */
export function fetchRequest(topic: string, partition: number, offset: number | bigint, options: FetchOptions = {}) {
  const maxBytes = options.maxBytes ?? 1024 * 1024;
  return {
    replicaId: options.replicaId ?? -1,
    maxWaitMs: options.maxWaitMs ?? 500,
    minBytes: options.minBytes ?? 1,
    maxBytes,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [
      {
        topic,
        partitions: [
          {
            partition,
            currentLeaderEpoch: options.currentLeaderEpoch ?? -1,
            fetchOffset: offset,
            partitionMaxBytes: maxBytes,
          },
        ],
      },
    ],
  };
}

export async function fetch(
  connection: WireConnection,
  topic: string,
  partition: number,
  offset: number | bigint,
  options: FetchOptions = {},
) {
  const answer = await connection.ask(ApiKey.Fetch, 11, fetchRequest(topic, partition, offset, options));
  return answer.responses[0]!.partitions[0]!;
}

/** The log start offset and the log end offset of a partition. */
export async function offsets(connection: WireConnection, topic: string): Promise<readonly [number, number]> {
  const at = async (timestamp: number): Promise<number> => {
    const answer = await connection.ask(ApiKey.ListOffsets, 7, {
      replicaId: -1,
      isolationLevel: 0,
      topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }],
    });
    return Number(answer.topics[0]!.partitions[0]!.offset);
  };
  return [await at(-2), await at(-1)];
}
