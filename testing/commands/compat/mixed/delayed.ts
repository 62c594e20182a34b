// npm run check -- compat mixed-delayed: a topic with delayed delivery whose replicas are on Blumfeld and Apache Kafka
// brokers. Apache Kafka replicates and compacts waiting records, and delivers none of them while it leads. The next
// Blumfeld leader must deliver them all.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer, type ProducerRecord } from "@blumfeld/client";
import { moveLeader } from "@blumfeld/testkit/cluster/leaders.ts";
import { Checklist } from "../members/cluster.ts";
import { sleep, until } from "../members/member.ts";
import { untilCheckpointed } from "../runner/checkpoints.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { MixedNodes, type NodePlan } from "./nodes.ts";

export const delayedRun = "mixed-delayed";

const plans: readonly NodePlan[] = [
  { id: 1, make: "ours", roles: "broker,controller" },
  { id: 2, make: "ours", roles: "broker" },
  { id: 3, make: "kafka", roles: "broker" },
];
const properties = { "auto.create.topics.enable": "false", "log.cleaner.backoff.ms": 300 };
const topic = "delayed";
const configs = {
  "blumfeld.delivery.delay.enable": "true",
  "cleanup.policy": "compact",
  "segment.ms": "500",
  "min.cleanable.dirty.ratio": "0.01",
};
const waitMsMax = 45_000;
/** How long delivery is delayed: long enough for Apache Kafka's cleaner to run first. */
const delayMs = 30_000;
const waitingCount = 10;

class DelayedRun {
  readonly #nodes: MixedNodes;
  readonly #list: Checklist;
  readonly #admin: Admin;
  readonly #producer: Producer;

  constructor(nodes: MixedNodes, list: Checklist) {
    this.#nodes = nodes;
    this.#list = list;
    this.#admin = new Admin({ bootstrapServers: nodes.bootstrapServers, apiTimeoutMs: 30_000 });
    this.#producer = new Producer({ bootstrapServers: nodes.bootstrapServers, acks: "all" });
  }

  async run(): Promise<void> {
    await this.#create();
    const dueMs = Date.now() + delayMs;
    const waiting = Array.from({ length: waitingCount }, (_unused, index) => later(`waits ${index}`, dueMs));
    const sent = await this.#producer.send([{ topic, key: "now", value: "now" }, ...waiting]);
    const end = sent.at(-1)!.offset + 1;
    await this.#compactAtKafkas(end);
    await this.#expect("nothing is seen before its time", ["now"]);

    await this.#replicate([3]);
    await this.#producer.send(later("to Apache Kafka", dueMs + delayMs));
    await this.#expect("Apache Kafka's broker holds nothing back", ["now", "to Apache Kafka"]);
    await sleep(Math.max(0, dueMs + 1000 - Date.now()));
    await this.#expect("it delivers nothing of what waits", ["now", "to Apache Kafka"]);

    await this.#replicate([3, 1, 2]);
    await moveLeader(this.#admin, { sleep }, { topic, partition: 0, to: 2 });
    const all = ["now", "to Apache Kafka", ...waiting.map(({ value }) => value)];
    await until("what waited is delivered", waitMsMax, async () => (await this.#read()).length >= all.length);
    await this.#expect("the next leader of ours delivers it from Apache Kafka's copy, once", all);
    this.#list.note("no node ended by itself", this.#nodes.ended().join("; "));
  }

  async close(): Promise<void> {
    await this.#producer.close({ timeoutMs: 1000 });
    await this.#admin.close();
  }

  async #create(): Promise<void> {
    await until("three brokers", waitMsMax, async () => (await this.#admin.describeCluster()).nodes.length === 3);
    const [created] = await this.#admin.createTopics([{ name: topic, assignments: [[1, 2, 3]], configs }]);
    if (created?.error) throw created.error;
  }

  /** Writes records until Apache Kafka's cleaner has passed `offset`. The new records are necessary because only closed segments are compacted. */
  async #compactAtKafkas(offset: number): Promise<void> {
    let isDone = false;
    const cleaned = untilCheckpointed(
      this.#nodes.node(3).dataDirectory,
      "cleaner-offset-checkpoint",
      `${topic} 0`,
      () => offset,
    ).finally(() => {
      isDone = true;
    });
    while (!isDone) {
      await this.#producer.send({ topic, key: "now", value: "now" });
      await sleep(300);
    }
    await cleaned;
  }

  /** Moves the replicas to exactly these brokers, with the first as the leader. */
  async #replicate(replicas: readonly number[]): Promise<void> {
    await moveLeader(this.#admin, { sleep }, { topic, partition: 0, to: 3 });
    const [altered] = await this.#admin.alterReassignments([{ topic, partition: 0, replicas }]);
    if (altered?.error) throw altered.error;
    await until(`replicas on ${replicas.join(", ")}`, waitMsMax, async () => {
      const [described] = await this.#admin.describeTopics([topic]);
      const { isr, replicas: found } = described!.partitions[0]!;
      return found.length === replicas.length && isr.length === replicas.length;
    });
  }

  /** Reads the values of all records. The value "now", which is written repeatedly, is returned only once. */
  async #read(): Promise<string[]> {
    await using consumer = new Consumer({
      bootstrapServers: this.#nodes.bootstrapServers,
      autoOffsetReset: "earliest",
    });
    await consumer.assignTopics([topic]);
    const values: string[] = [];
    for await (const message of consumer.messages({ until: "end" })) values.push(message.valueText() ?? "");
    return values.filter((value, index) => value !== "now" || values.indexOf(value) === index);
  }

  async #expect(name: string, wanted: readonly string[]): Promise<void> {
    const seen = await this.#read();
    const isSame = [...seen].sort().join("; ") === [...wanted].sort().join("; ");
    this.#list.note(name, isSame ? "" : `${seen.join(", ")} where ${wanted.join(", ")} was due`);
  }
}

function later(value: string, dueMs: number): ProducerRecord & { readonly value: string } {
  return { topic, key: value, value, headers: [["deliver-at", String(dueMs)]] };
}

export async function runDelayed({
  kafkaVersion,
  command,
  say,
}: {
  readonly command: string;
  readonly kafkaVersion?: string | undefined;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const list = new Checklist(delayedRun);
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-compat-delayed-"));
  const nodes = await MixedNodes.prepare(plans, { command, kafkaVersion, directory, properties, firstVoters: null });
  let run: DelayedRun | null = null;
  try {
    await nodes.start([1, 2, 3]);
    run = new DelayedRun(nodes, list);
    await run.run();
  } catch (error) {
    list.note("run", (error instanceof Error ? error.message : String(error)).replaceAll("\n", " ").slice(0, 1000));
  } finally {
    await run?.close();
    await nodes.killAll();
    rmSync(directory, { recursive: true, force: true });
  }
  for (const check of list.checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
  const seconds = (performance.now() - startedMs) / 1000;
  return { client: delayedRun, outcomes: judge(list.checks, []), seconds };
}
