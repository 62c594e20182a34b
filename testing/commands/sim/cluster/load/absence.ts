// A compacted topic whose preferred leader is absent for many times delete.retention.ms. Meanwhile a key is deleted or a
// transaction aborted, and the other replicas restart in turn. When the absent replica leads again, a consumer must get
// the right table from it. After that no replica may keep the tombstone or the marker.

import { type Admin, Producer } from "@blumfeld/client";
import { iterateBatches } from "@blumfeld/core/model";
import { quickCompaction } from "../../../../support/replicas/account-book.ts";
import { InvariantBroken } from "../../world.ts";
import type { ClusterNode } from "../cluster-node.ts";
import type { ClientProcess, FoundRecord, Load, SimClientOptions, SimClients } from "./load.ts";

const topic = "accounts";
const tickMs = 200;
/** Enough for several passes of compaction, each of which outlasts delete.retention.ms. */
const ticksPerPhase = 8;
const ticksAfterReturnMax = 60;
const deliveryMsMax = 600_000;
/** Where the tombstone or the abort marker is. Two records come before it. */
const cancellingOffset = 2;

export type Cancellation = "deleted key" | "aborted transaction";

export class Absence implements Load {
  readonly topics = [];
  confirmedCount = 0;
  /** The scenario's plan sets them before the first client runs. */
  nodes: readonly ClusterNode[] = [];
  private readonly clients: SimClients;
  private readonly cancellation: Cancellation;
  private admin!: Admin;
  private isDone = false;

  constructor(clients: SimClients, cancellation: Cancellation) {
    this.clients = clients;
    this.cancellation = cancellation;
  }

  async prepare(admin: Admin): Promise<void> {
    this.admin = admin;
    await admin.createTopic({ name: topic, assignments: [[1, 2, 3]], configs: quickCompaction });
  }

  start(): void {
    this.clients.run("accountant", (options, process) => this.work(options, process));
  }

  finish(): void {}

  open(): string | null {
    return this.isDone ? null : "the accountant is not done";
  }

  private async work(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const patient = { ...options, deliveryTimeoutMs: deliveryMsMax, blockMsMax: deliveryMsMax };
    const plain = new Producer(patient);
    const transactional = new Producer({ ...patient, transactionalId: "accountant" });
    await transactional.initTransactions();
    // The ticks come from the producer of the aborted transaction. A replica that has missed the abort takes their commit for that of both.
    const tick = async (): Promise<void> => {
      await transactional.transaction((transaction) => transaction.send({ topic, key: "tick", value: "1" }));
      this.confirmedCount++;
      await this.clients.sleep(process, tickMs);
    };
    const [absent, ...others] = this.nodes;
    await plain.send({ topic, key: "bob", value: "active" });
    await this.cancelDuringAbsence(plain, transactional, () => stopped(absent!));
    for (const node of others) {
      for (let count = 0; count < ticksPerPhase; count++) await tick();
      node.kill();
      node.start();
    }
    for (let count = 0; count < ticksPerPhase; count++) await tick();
    absent!.isAbsent = false;
    absent!.start();
    while (absent!.process?.broker?.parts.partitions.get(topic, 0)?.isLeader !== true) {
      await tick();
      await this.admin.electLeaders("preferred", [{ topic, partition: 0 }]);
    }
    for (let count = 0; count < ticksAfterReturnMax && this.nodes.some(keepsCancellation); count++) await tick();
    await plain.close();
    await transactional.close();
    this.isDone = true;
  }

  private async cancelDuringAbsence(
    plain: Producer,
    transactional: Producer,
    leave: () => Promise<void>,
  ): Promise<void> {
    const alice = { topic, key: "alice", value: "active" };
    if (this.cancellation === "deleted key") {
      await plain.send(alice);
      await leave();
      await plain.send({ ...alice, value: null });
      return;
    }
    const reason = new Error("aborted on purpose");
    const aborted = transactional.transaction(async (transaction) => {
      await transaction.send(alice);
      await leave();
      throw reason;
    });
    await aborted.catch((error: unknown) => {
      if (error !== reason) throw error;
    });
  }

  async judge(readAll: (topic: string) => Promise<readonly FoundRecord[]>): Promise<void> {
    const table = new Map((await readAll(topic)).map(({ key, value }) => [String(key), value]));
    if (table.get("alice") != null) throw new InvariantBroken(`the ${this.cancellation} is back`);
    if (table.get("bob") == null) throw new InvariantBroken("a key that was never deleted is missing");
    const keeping = this.nodes.find(keepsCancellation);
    if (keeping !== undefined) throw new InvariantBroken(`${keeping.name} never removes offset ${cancellingOffset}`);
  }
}

function stopped(node: ClusterNode): Promise<void> {
  node.isAbsent = true;
  return new Promise((resolve) => node.stop(resolve));
}

function keepsCancellation({ disk }: ClusterNode): boolean {
  const folder = `/data/${topic}-0`;
  const segments = disk.listDirectory(folder).filter(({ name }) => /\.log(\.swap)?$/.test(name));
  const batches = segments.flatMap(({ name }) => [...iterateBatches(disk.readFile(`${folder}/${name}`))]);
  return batches.some(({ baseOffset, recordCount }) => baseOffset === cancellingOffset && recordCount > 0);
}
