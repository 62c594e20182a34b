// The topic that has the rows of a materialized table.

import {
  Admin,
  aclOperations,
  createTableTopic,
  declareTable,
  describeTable,
  listReadingGroups,
} from "@blumfeld/client";
import { runError } from "../../catalog/catalogs.ts";
import type { CatalogTable } from "../../catalog/table.ts";
import { adminOptionsOf, type ClusterLogin } from "../../connectors/kafka/cluster-login.ts";
import { definitionOf } from "../../connectors/kafka/result-topic.ts";
import { TableOptions } from "../../connectors/table-options.ts";
import { shortName } from "../../jobs/job-host.ts";

const groupsMsMax = 5000;

export class TableTopic {
  readonly #table: CatalogTable;
  readonly #name: string;
  readonly #transactionalIdPrefix: string;
  readonly #admin: Admin;

  constructor(table: CatalogTable, login: ClusterLogin | undefined) {
    this.#table = table;
    this.#name = table.options.get("topic")!;
    this.#transactionalIdPrefix = table.options.get("sink.transactional-id-prefix") ?? this.#name;
    this.#admin = new Admin(
      adminOptionsOf(new TableOptions("upsert-kafka", table.options).below("properties."), login),
    );
  }

  /** An unused topic will do. A crash before the start of the job leaves one, and so does a user who wants own settings. */
  async requireUnused(buckets: number | null): Promise<void> {
    const topic = this.#name;
    const partitions = (await this.#describe())?.partitions;
    if (partitions === undefined) return;
    const ends = await this.#admin.listOffsets(
      partitions.map(({ partition }) => ({ topic, partition, spec: "latest" })),
    );
    const refusal = (what: string) =>
      runError(`The table's topic ${topic} exists already, and ${what}. Choose another name, or delete the topic.`);
    if (ends.some(({ offset }) => offset !== 0)) throw refusal("has records");
    if (buckets !== null && buckets !== partitions.length)
      throw refusal(`its number of partitions is ${partitions.length}`);
  }

  /** Creates the topic if it is missing, and gives it the table's columns. */
  async declare(buckets: number | null): Promise<void> {
    const definition = definitionOf(this.#table);
    const isMissing = (await this.#describe()) === null;
    if (isMissing) {
      const topic = { name: this.#name, ...(buckets !== null && { partitions: buckets }) };
      const error = await createTableTopic(this.#admin, topic, definition);
      if (error !== null) throw runError(`The table's topic ${this.#name} cannot be created: ${error.message}`);
    }
    const problem = await declareTable(this.#admin, { topic: this.#name, definition, cleanupPolicy: "compact" });
    if (problem !== null) throw runError(problem);
    if (isMissing) return;
    const { expires, isCompacted } = await describeTable(this.#admin, this.#name);
    if (expires || !isCompacted)
      throw runError(`The table's topic ${this.#name} needs cleanup.policy=compact. Set that, or delete the topic.`);
  }

  /** In a topic that was created again, a job would write only the rows that change from then on. */
  async requireIntact(): Promise<void> {
    const { expires, isCompacted } = await describeTable(this.#admin, this.#name);
    if ((expires && !isCompacted) || (await this.#describe()) === null)
      throw runError(
        `The topic ${this.#name} was deleted, or is no longer compacted. Drop the table, and create it again.`,
      );
  }

  async requireDeletable(): Promise<void> {
    const operations = (await this.#describe())?.authorizedOperations ?? -1;
    if ((operations & (1 << aclOperations.delete)) === 0)
      throw runError(
        `Dropping the table needs the delete permission on topic ${this.#name}. Ask an administrator for it.`,
      );
  }

  /** Names the groups that read the topic, as far as the user may see them. Deleting the topic deletes their offsets. */
  async readerWarnings(jobName: string): Promise<string[]> {
    const consequence =
      "Their copies, such as lake tables, keep the old rows, and would get those of a new table with this name in addition. Remove the copies before you create it again.";
    // The table's own writer stores the number of its last checkpoint in a group.
    const ownGroup = `${this.#transactionalIdPrefix}-${shortName(jobName)}`;
    try {
      const readers = (await listReadingGroups(this.#admin, { timeoutMs: groupsMsMax }))
        .filter(({ groupId, topics }) => topics.has(this.#name) && groupId !== ownGroup)
        .map(({ groupId }) => groupId);
      return readers.length === 0
        ? []
        : [`These groups have read ${this.#name}: ${readers.join(", ")}. ${consequence}`];
    } catch (error) {
      return [`The groups that read ${this.#name} are not known: ${(error as Error).message}. ${consequence}`];
    }
  }

  async delete(): Promise<void> {
    const { error } = (await this.#admin.deleteTopics([this.#name]))[0]!;
    if (error !== null && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#admin.close();
  }

  async #describe() {
    const described = (await this.#admin.describeTopics([this.#name]))[0]!;
    if (described.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") return null;
    if (described.error !== null) throw described.error;
    return described;
  }
}
