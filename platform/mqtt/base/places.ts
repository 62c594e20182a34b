// Numbers the partitions of all Kafka topics that have messages. Positions are an array with one offset for each of these numbers: every record of the
// partition below that offset was handled. If an older array has no entry for a partition, the partition was created later, so its position is 0.
import { continuedOffset, type LogIdentity } from "@blumfeld/core/model";

export interface Place {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Positions as they are stored: the offsets of each topic's partitions. A further key `TOPIC/TOPIC_ID` without offsets
 * names the topic's id. Gateways of release 0.4 skip that as a topic which they do not read.
 */
export type StoredPositions = Readonly<Record<string, readonly number[]>>;

export class Places {
  readonly all: Place[] = [];
  /** Returns what the gateway knows of a topic. The feed sets this. */
  logOf: (topic: string) => LogIdentity | null = () => null;
  /** Called when clients have received records from this offset on that the partition no longer has. */
  onDiverged: (place: Place, offset: number) => void = () => {};
  /** For each partition, the id of the topic that its positions belong to. The metadata may already name a newer one. */
  readonly readIds: string[] = [];
  readonly #byTopic = new Map<string, number[]>();

  /**
   * Returns the gateway's own number for a partition. The gateway numbers the partitions of all topics together. A partition that has no such number yet gets
   * the next free one.
   */
  numberOf(topic: string, partition: number): number {
    let numbers = this.#byTopic.get(topic);
    if (numbers === undefined) {
      numbers = [];
      this.#byTopic.set(topic, numbers);
    }
    const known = numbers[partition];
    if (known !== undefined) return known;
    numbers[partition] = this.all.length;
    this.all.push({ topic, partition });
    this.readIds.push(this.logOf(topic)?.id ?? "");
    return numbers[partition]!;
  }

  /** Where a position of the topic that the feed reads continues in the topic that has its name now. */
  continued(place: number, offset: number, topicId: string = this.readIds[place]!): number {
    const { partition, topic } = this.all[place]!;
    const continued = continuedOffset({ topicId, partition, offset }, this.logOf(topic) ?? { id: "" });
    if (continued !== null && continued < offset && offset !== Infinity) this.onDiverged(this.all[place]!, continued);
    return continued ?? 0;
  }

  stored(positions: Float64Array): StoredPositions {
    const stored: Record<string, number[]> = {};
    for (const [topic, numbers] of this.#byTopic) {
      stored[topic] = Array.from(numbers, (number) =>
        number === undefined ? 0 : this.continued(number, positions[number] ?? 0),
      );
      const log = this.logOf(topic);
      if (log !== null) stored[`${topic}/${log.id}`] = [];
    }
    return stored;
  }

  /** A topic that was created again continues at its beginning, and a copy at most where the histories part. */
  positionsOf(stored: StoredPositions): Float64Array {
    const topicIds = new Map(
      Object.keys(stored)
        .filter((key) => key.includes("/"))
        .map((key) => key.split("/") as [string, string]),
    );
    // A Kafka topic to which the gateway's rules no longer map any MQTT topic is not read. But a partition that this gateway has not found yet will be read.
    const known = Object.entries(stored)
      .filter(([topic]) => this.#byTopic.has(topic))
      .flatMap(([topic, offsets]) =>
        offsets.map((offset, partition) => {
          const place = this.numberOf(topic, partition);
          return [place, this.continued(place, offset, topicIds.get(topic) ?? "")];
        }),
      );
    const positions = new Float64Array(this.all.length);
    for (const [number, offset] of known) positions[number!] = offset!;
    return positions;
  }
}

/** Copies an array that has a position for each partition. The copy has room for at least `count` partitions. */
export function copyOf(positions: Float64Array, count: number = positions.length): Float64Array {
  const copy = new Float64Array(Math.max(count, positions.length));
  copy.set(positions);
  return copy;
}

/** For each partition, the larger of two positions. */
export function laterOf(one: Float64Array, other: Float64Array): Float64Array {
  const later = copyOf(one, other.length);
  for (let place = 0; place < other.length; place++) later[place] = Math.max(later[place]!, other[place]!);
  return later;
}

export function isBehind(one: Float64Array, other: Float64Array): boolean {
  for (let place = 0; place < other.length; place++) if ((one[place] ?? 0) < other[place]!) return true;
  return false;
}

/** For each partition, the smaller of two positions. */
export function earlierOf(one: Float64Array, other: Float64Array): Float64Array {
  return one.map((offset, place) => Math.min(offset, other[place] ?? 0));
}
