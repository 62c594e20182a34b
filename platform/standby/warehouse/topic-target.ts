// Sends lake files to the topic from which a cluster's catalog takes them. The topic is created with the first one.

import { Delivery, deliveryTopic, type SizedFile } from "@blumfeld/catalog/delivery";
import { KafkaError } from "@blumfeld/client";
import { mebibyte, OneAtATime } from "@blumfeld/core/base";
import { TableProblem } from "@blumfeld/iceberg/format";
import { ensureCompactedTopic, TableWriter } from "@blumfeld/service/topic-table";
import { asKafkaError, type Cluster, isRefusal } from "../base/index.ts";
import { catalogTopic } from "./local-tables.ts";
import type { FileTarget } from "./table-copier.ts";

const configs = { "segment.bytes": String(64 * mebibyte), "max.message.bytes": String(mebibyte) };

export class TopicTarget implements FileTarget {
  readonly delivery: Delivery;
  readonly #cluster: Cluster;
  /** Files take turns, because the first one creates the topic and the writer. */
  readonly #puts = new OneAtATime();
  #writer: TableWriter | null = null;
  /** The files that wait for their turn get this error, instead of waiting for a timeout each. */
  #failure: KafkaError | null = null;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.delivery = new Delivery(cluster.admin);
  }

  /** The other methods are for use within `work`. */
  async use<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#failure = null;
    await this.delivery.update();
    try {
      return await work();
    } finally {
      await this.#writer?.close();
      this.#writer = null;
    }
  }

  has(location: string): boolean {
    return this.delivery.has(location);
  }

  async put(file: SizedFile): Promise<void> {
    try {
      await this.#puts.run(() => this.#putNow(file));
    } catch (cause) {
      if (!isRefusal(asKafkaError(cause))) throw cause;
      throw new TableProblem(`this user may not create, read and write the topic ${deliveryTopic}`, { cause });
    }
  }

  async #putNow(file: SizedFile): Promise<void> {
    if (this.#failure !== null) throw this.#failure;
    try {
      await this.delivery.put(await this.writer(), file);
    } catch (error) {
      if (error instanceof KafkaError && !isRefusal(error)) this.#failure = error;
      throw error;
    }
  }

  async writer(): Promise<TableWriter> {
    if (this.#writer !== null) return this.#writer;
    const { admin, options, timers } = this.#cluster;
    const wanted = { topic: deliveryTopic, partitions: 2, replicationFactorMin: 1, configs };
    if (this.delivery.presence !== "present") await ensureCompactedTopic(admin, wanted, options.logger, timers);
    this.#writer = new TableWriter({ ...options, lingerMs: 0 }, deliveryTopic);
    return this.#writer;
  }
}

/** Lets a restored cluster's catalog take the tables of a surviving warehouse from the original, and not copy them. */
export async function allowLakeTakeOver(cluster: Cluster): Promise<void> {
  await cluster.refresh();
  if (!cluster.topics.has(catalogTopic)) return;
  const target = new TopicTarget(cluster);
  await target.use(async () => target.delivery.allowTakeOver(await target.writer()));
}
