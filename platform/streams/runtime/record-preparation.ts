// Holds back fetched records until their serdes can read them, for example until a schema has come from a registry. The records of a partition stay in their
// order, and other partitions do not wait.
import type { Message, Serde, SerdeContext, TopicPartitionInput } from "@blumfeld/client";
import type { StreamsOptions } from "../options.ts";
import { Fetches, fetchFailures } from "../task/fetching-serdes.ts";
import { TaskNodes } from "../task/task-nodes.ts";
import { matchesTopic, type TopologyDefinition } from "../topology/definition.ts";
import { type OutageOptions, OutageWaits } from "./outage-waits.ts";
import { placeOf } from "./restore.ts";

interface Part {
  readonly serde: Serde<unknown>;
  readonly context: SerdeContext;
}

interface Source {
  readonly topics: readonly string[] | RegExp;
  readonly serdes: readonly (readonly [part: "key" | "value", serde: Serde<unknown>])[];
}

export class RecordPreparation {
  /** The sources whose serdes may have to fetch something before they can read a record, such as its schema. */
  readonly #sources: readonly Source[];
  /** For each topic that was read so far: those of its serdes that may have to fetch something before they can read a record, such as its schema. */
  readonly #topics = new Map<string, readonly Part[]>();
  /** For each partition that waits, its records. The first of them is the one whose schema is missing. */
  readonly #held = new Map<string, Message[]>();
  /** The partitions whose first record in `#held` cannot be read yet, because its serdes are still fetching something, such as its schema. */
  readonly #fetching = new Set<string>();
  /** For the records whose serdes have found another system unavailable. */
  readonly #outages = new WeakMap<Message, OutageWaits>();
  readonly #options: OutageOptions;

  constructor(topology: TopologyDefinition, streams: StreamsOptions, options: OutageOptions) {
    this.#options = options;
    const nodes = new TaskNodes(topology, streams, new Fetches(() => {}));
    this.#sources = [...topology.nodes.values()].flatMap((node) => {
      if (node.kind !== "source") return [];
      const { key, value } = nodes.serdesOf(node);
      const parts = [["key", key] as const, ["value", value] as const];
      const serdes = parts.filter(([, serde]) => serde.prepareRead !== undefined);
      const { topics } = node;
      const names = topics instanceof RegExp ? topics : topics.map((topic) => nodes.fullTopicName(topic));
      return serdes.length === 0 ? [] : [{ topics: names, serdes }];
    });
  }

  get isWaiting(): boolean {
    return this.#held.size > 0;
  }

  heldCount(input: TopicPartitionInput): number {
    return this.#held.size === 0 ? 0 : (this.#held.get(placeOf(input))?.length ?? 0);
  }

  /** Forgets the records of a partition, because they will be fetched again. */
  forget(input: TopicPartitionInput): void {
    this.#held.delete(placeOf(input));
    this.#fetching.delete(placeOf(input));
  }

  /** Takes fetched records. Returns all records that can be read now, including those that earlier calls have held back. */
  next(messages: readonly Message[]): readonly Message[] {
    if (this.#sources.length === 0) return messages;
    const ready: Message[] = [];
    for (const [place, held] of [...this.#held]) {
      if (this.#fetching.has(place) || (this.#outages.get(held[0]!)?.leftMs ?? 0) > 0) continue;
      this.#held.delete(place);
      for (const message of held) this.#take(message, ready);
    }
    for (const message of messages) this.#take(message, ready);
    return ready;
  }

  #take(message: Message, ready: Message[]): void {
    const held = this.#held.size === 0 ? undefined : this.#held.get(placeOf(message));
    if (held !== undefined) {
      held.push(message);
      return;
    }
    const missing = this.#missing(message);
    if (missing === null) {
      ready.push(message);
      return;
    }
    const place = placeOf(message);
    const waiting = [message];
    this.#held.set(place, waiting);
    this.#fetching.add(place);
    const end = () => {
      // While this record's schema was being fetched, the partition may have been forgotten and read again. If another record of the partition now waits for
      // its own schema, the partition must stay in `#fetching`.
      if (this.#held.get(place) === waiting) this.#fetching.delete(place);
    };
    missing.then(end, (error: unknown) => {
      const outage = this.#outages.get(message) ?? new OutageWaits(this.#options);
      if (outage.waitsAfter(error)) this.#outages.set(message, outage);
      // The task gets the record all the same. It then fails, or asks its `deserializationErrorHandler`.
      else fetchFailures.set(message, error);
      end();
    });
  }

  #missing(message: Message): Promise<unknown> | null {
    if (fetchFailures.has(message)) return null;
    const parts = this.#partsOf(message.topic);
    try {
      const missing: Promise<unknown>[] = [];
      for (const { context, serde } of parts) {
        const bytes = message[context.part];
        const fetching = bytes && serde.prepareRead!(bytes, context, message);
        if (fetching) missing.push(fetching);
      }
      return missing.length === 0 ? null : Promise.all(missing);
    } catch {
      // The record has no valid schema id. The task notices this when it reads the record.
      return null;
    }
  }

  #partsOf(topic: string): readonly Part[] {
    const known = this.#topics.get(topic);
    if (known !== undefined) return known;
    const source = this.#sources.find(({ topics }) =>
      topics instanceof RegExp ? matchesTopic(topics, topic) : topics.includes(topic),
    );
    const parts = (source?.serdes ?? []).map(([part, serde]) => ({ serde, context: { topic, part } }));
    this.#topics.set(topic, parts);
    return parts;
  }
}
