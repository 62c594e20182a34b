// Finds out whether some producer of a topic uses Kafka's default partitioner, although another one does not. More keys
// than chance explains are then in their default partition. Unlike a moved key, that shows in any part of the topic.
import { crc32 } from "node:zlib";
import { partitionOfKey } from "@blumfeld/core/protocol";

/** All records are inspected up to this count, and then every `sampleStep`th. */
const fullCount = 10_000;
const sampleStep = 17;
const sampleKeysMax = 2000;

export class DefaultPlacement {
  #isProven = false;
  /** Whether some key is in its default partition, but not in the one that librdkafka would choose. */
  #hasDefaultKey = false;
  /** Whether some key is in neither of the two. */
  #hasThirdPartitioner = false;
  #recordCount = 0;
  /** Each key counts once in a sample, or one busy key would look like many. */
  readonly #keys = new Set<string>();
  /** By how many the sample's keys in their default partition exceed the expected number. */
  #surplus = 0;
  #variance = 0;

  /** A few keys prove nothing by their number. But librdkafka is the usual other producer, and its choice is known. */
  get isLikely(): boolean {
    return this.#isProven || (this.#hasDefaultKey && !this.#hasThirdPartitioner);
  }

  onKey(key: Uint8Array, partition: number, partitionCount: number): void {
    this.#recordCount++;
    if (this.#isProven || (this.#recordCount > fullCount && this.#recordCount % sampleStep !== 0)) return;
    if (this.#keys.size === sampleKeysMax) {
      this.#keys.clear();
      this.#surplus = 0;
      this.#variance = 0;
    }
    const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString("latin1");
    if (key.length === 0 || this.#keys.has(name)) return;
    this.#keys.add(name);
    const chance = 1 / partitionCount;
    const isDefault = partitionOfKey(key, partitionCount) === partition;
    const isOfLibrdkafka = crc32(key) % partitionCount === partition;
    this.#hasDefaultKey ||= isDefault && !isOfLibrdkafka;
    this.#hasThirdPartitioner ||= !isDefault && !isOfLibrdkafka;
    this.#surplus += Number(isDefault) - chance;
    this.#variance += chance * (1 - chance);
    // A job takes many samples in a year, so the bound is six standard deviations, with a margin for small samples.
    this.#isProven = this.#surplus > 6 * Math.sqrt(this.#variance) + 10;
  }
}
