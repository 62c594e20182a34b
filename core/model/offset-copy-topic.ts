// The compacted topic in which a Streams application or a worker keeps the copies of its group's offsets.
import { mebibyte } from "../base/index.ts";
import { type OffsetCopy, offsetCopiesTopic } from "./offset-copy.ts";

interface Place {
  readonly topic: string;
  readonly partition: number;
}

interface Wait {
  readonly signal?: AbortSignal;
}

interface TopicResult {
  readonly error: (Error & { readonly code: string; readonly retriable: boolean }) | null;
}

type Configs = Readonly<Record<string, string>>;
type Ends = readonly (Place & { readonly offset: number })[];
type Batch = Iterable<{ keyText(): string | null; valueText(): string | null }> & { readonly nextOffset: number };

/** The calls of the client's `Admin` and `Consumer` that the topic needs. */
export interface OffsetCopyClients {
  readonly admin: {
    describeTopics(
      names: string[],
      options: Wait,
    ): Promise<readonly (TopicResult & { readonly authorizedOperations: number | null })[]>;
    createTopics(
      topics: { name: string; partitions: number; replicationFactor: number | undefined; configs: Configs }[],
      options: Wait,
    ): Promise<readonly TopicResult[]>;
  };
  /** Looks up the topic's end, records of open transactions included. */
  readonly ends: { endOffsets(places: Place[], options: Wait): Promise<Ends> };
  /** Makes a consumer of committed records. */
  readonly newReader: () => {
    assign(places: (Place & { startAt: number })[]): void;
    batches(options: Wait & { until: Ends }): AsyncIterable<Batch>;
    close(): Promise<void>;
  };
  readonly replicationFactor?: number | undefined;
  readonly topicSettings?: Configs | undefined;
}

/** The bits of READ and WRITE in a topic's authorized operations. */
const readAndWrite = (1 << 3) | (1 << 4);
const smallSegments = { "segment.bytes": String(4 * mebibyte) };
const keyOf = ({ partition, topic }: Place): string => `${topic}-${partition}`;

export class OffsetCopyTopic<Copy extends OffsetCopy> {
  readonly name: string;
  readonly #invalid: (problem: string, cause: unknown) => Error;
  readonly #copies = new Map<string, Copy>();
  #readOffset = 0;

  /** `invalid` makes the error for a record that is no copy. */
  constructor(groupId: string, invalid: (problem: string, cause: unknown) => Error) {
    this.name = offsetCopiesTopic(groupId);
    this.#invalid = invalid;
  }

  get isEmpty(): boolean {
    return this.#copies.size === 0;
  }

  get all(): Copy[] {
    return [...this.#copies.values()];
  }

  get(place: Place): Copy | undefined {
    return this.#copies.get(keyOf(place));
  }

  recordOf(place: Place, copy: Copy): Place & { readonly key: string; readonly value: string } {
    return { topic: this.name, partition: 0, key: keyOf(place), value: JSON.stringify(copy) };
  }

  onWritten(place: Place, copy: Copy): void {
    this.#copies.set(keyOf(place), copy);
  }

  /** Creates the topic if it is missing. Resolves with the reason if the cluster does not let this user use it. */
  async prepare(clients: OffsetCopyClients, signal: AbortSignal): Promise<string | null> {
    const { admin, ends, replicationFactor, topicSettings } = clients;
    const { name } = this;
    const describe = async () => (await admin.describeTopics([name], { signal }))[0]!;
    const createWith = async (defaults: Readonly<Record<string, string>>) => {
      const configs = { ...defaults, ...topicSettings, "cleanup.policy": "compact" };
      return (await admin.createTopics([{ name, partitions: 1, replicationFactor, configs }], { signal }))[0]!.error;
    };
    let described = await describe();
    if (described.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") {
      let error = await createWith(smallSegments);
      // Hosted clusters may demand larger segments, or refuse the setting.
      if (error?.code === "POLICY_VIOLATION" || error?.code === "INVALID_CONFIG") error = await createWith({});
      if (error?.retriable) throw error;
      if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") return error.message;
      // This waits until the brokers know the new topic.
      await ends.endOffsets([{ topic: name, partition: 0 }], { signal });
      described = await describe();
    }
    const { authorizedOperations: allowed, error } = described;
    if (error?.retriable) throw error;
    if (error !== null) return error.message;
    const isAllowed = allowed === null || (allowed & readAndWrite) === readAndWrite;
    return isAllowed ? null : "a permission is missing";
  }

  async readToEnd({ ends, newReader }: OffsetCopyClients, signal: AbortSignal): Promise<void> {
    const place = { topic: this.name, partition: 0 };
    const until = await ends.endOffsets([place], { signal });
    const end = until[0]!.offset;
    if (end <= this.#readOffset) return;
    // Bundlers may leave `await using` in an application as it is, and Node 20 cannot parse it.
    const reader = newReader();
    try {
      reader.assign([{ ...place, startAt: this.#readOffset }]);
      for await (const batch of reader.batches({ until, signal })) {
        // Another call may be ahead, and its newer copies must stay.
        if (batch.nextOffset <= this.#readOffset) continue;
        for (const message of batch) this.#apply(message.keyText() ?? "", message.valueText());
        this.#readOffset = batch.nextOffset;
      }
    } finally {
      await reader.close();
    }
    this.#readOffset = Math.max(this.#readOffset, end);
  }

  #apply(place: string, value: string | null): void {
    if (value === null) return void this.#copies.delete(place);
    try {
      const copy = JSON.parse(value) as Copy;
      if (!Number.isSafeInteger(copy.offset)) throw new TypeError("the offset is not an integer");
      this.#copies.set(place, copy);
    } catch (cause) {
      const problem = `the record with the key "${place}" in ${this.name} is not a valid copy of an offset`;
      throw this.#invalid(problem, cause);
    }
  }
}
