// A broker with applications on it, for the tests of this folder.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer } from "@blumfeld/client";
import { KafkaStreams, type KafkaStreamsOptions, type Topology } from "@blumfeld/streams";
import { afterAll, beforeAll } from "vitest";
import { keepsOldRecords } from "../../support/eager-housekeeping.ts";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

export class World {
  admin!: Admin;
  bootstrapServers = "";
  readonly #directory = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
  #broker!: Subject;

  /** `settings`: further settings of the broker. */
  constructor(settings: Readonly<Record<string, number | string>> = {}) {
    beforeAll(() => this.#start(settings), startMsMax);
    afterAll(() => this.#stop());
  }

  /** Creates an application that keeps its state in the folder `folder`. By default, the folder is named after the application's id. */
  newApp(topology: Topology | URL, options: Partial<KafkaStreamsOptions> & { applicationId: string }, folder?: string) {
    const { bootstrapServers } = this;
    const stateDirectory = join(this.#directory, folder ?? options.applicationId);
    return new KafkaStreams(topology, { bootstrapServers, stateDirectory, commitIntervalMs: 50, ...options });
  }

  async createTopics(topics: Readonly<Record<string, number>>): Promise<void> {
    await this.admin.createTopics(Object.entries(topics).map(([name, partitions]) => ({ name, partitions })));
  }

  /** Waits until a topic has at least `count` committed records, and returns them as texts of key and value. */
  async recordsOf(topic: string, count: number): Promise<string[]> {
    await using consumer = new Consumer({
      bootstrapServers: this.bootstrapServers,
      isolationLevel: "read_committed",
    });
    const found: string[] = [];
    await consumer.assignTopics([topic], "beginning");
    while (found.length < count) for (const { key, value } of await consumer.poll(100)) found.push(`${key}=${value}`);
    return found;
  }

  async #start(settings: Readonly<Record<string, number | string>>): Promise<void> {
    this.#broker = await startSubject({
      ...keepsOldRecords,
      "auto.create.topics.enable": "false",
      "group.streams.initial.rebalance.delay.ms": 0,
      "group.streams.min.heartbeat.interval.ms": 50,
      "group.streams.heartbeat.interval.ms": 100,
      ...settings,
    });
    this.bootstrapServers = this.#broker.bootstrap;
    this.admin = new Admin({ bootstrapServers: this.bootstrapServers });
  }

  async #stop(): Promise<void> {
    await this.admin.close();
    await this.#broker.close();
    rmSync(this.#directory, { recursive: true });
  }
}
