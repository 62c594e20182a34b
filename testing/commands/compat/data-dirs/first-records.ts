// The users and the feature level with which `formats.ts` formats a directory, and what each broker on it must show.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { featuresOfNewCluster, metadataVersionFeature } from "@blumfeld/core/controller";
import { until } from "../members/member.ts";
import { metadataVersionOfKafka } from "../runner/kafka.ts";
import { differences } from "./picture.ts";

const mechanism = "SCRAM-SHA-512";
const password = "pencil";
const users = ["kept", "changed"] as const;
/** The first broker changes a password, which a later one would undo if it applied the first records again. */
const change = { name: users[1], password: "crayon", mechanism } as const;
/** Below the level of a new cluster, so that a broker that falls back on its defaults gives itself away. */
const feature = { name: "transaction.version", level: 1 };
const topic = "visits";
const settleMsMax = 30_000;

export const firstRecordArguments = [
  ...users.flatMap((name) => ["--add-scram", `${mechanism}=[name=${name},password=${password}]`]),
  ...["--feature", `${feature.name}=${feature.level}`],
];

export interface VisitedNode {
  readonly port: number;
  readonly loginPort: number;
  readonly isDynamic: boolean;
  /** Whether the directory was formatted with `firstRecordArguments`. */
  readonly hasFirstRecords: boolean;
}

export class Visits {
  readonly #node: VisitedNode;
  readonly #written: string[] = [];

  constructor(node: VisitedNode) {
    this.#node = node;
  }

  /** Checks the broker that runs now, and leaves a record for the next. Throws if something is wrong. */
  async visit(): Promise<void> {
    const { hasFirstRecords, loginPort, port } = this.#node;
    const isFirst = this.#written.length === 0;
    await using admin = new Admin({ bootstrapServers: `127.0.0.1:${port}` });
    // Apache Kafka responds while it is still fenced.
    await until("the broker is active", settleMsMax, async () => (await admin.describeCluster()).nodes.length === 1);
    const { features } = await admin.describeFeatures();
    const levels = new Map(features.map(({ finalized, name }) => [name, finalized]));
    for (const [name, level] of this.#levels()) expectSame(name, level, levels.get(name) ?? 0);
    if (isFirst) await admin.createTopic({ name: topic, partitions: 1, replicationFactor: 1 });
    await this.#writeAndRead(hasFirstRecords ? loginPort : port);
    if (!hasFirstRecords) return;
    const sasl = { mechanism, username: change.name, password: isFirst ? password : change.password } as const;
    await using changed = new Admin({ bootstrapServers: `127.0.0.1:${loginPort}`, sasl });
    await changed.describeCluster();
    if (isFirst) for (const { error } of await admin.setUserPasswords([change])) if (error) throw error;
  }

  #levels(): Map<string, number> {
    const metadataVersion = metadataVersionOfKafka();
    const levels = new Map(featuresOfNewCluster(metadataVersion));
    levels.set(metadataVersionFeature, metadataVersion).set("kraft.version", Number(this.#node.isDynamic));
    return this.#node.hasFirstRecords ? levels.set(feature.name, feature.level) : levels;
  }

  async #writeAndRead(port: number): Promise<void> {
    const login = this.#node.hasFirstRecords ? { sasl: { mechanism, username: users[0], password } as const } : {};
    const connection = { bootstrapServers: `127.0.0.1:${port}`, ...login };
    await using producer = new Producer(connection);
    const value = `visit ${this.#written.length + 1}`;
    await producer.send({ topic, value });
    this.#written.push(value);
    await using consumer = new Consumer({ ...connection, autoOffsetReset: "earliest" });
    await consumer.assignTopics([topic]);
    const found: (string | null)[] = [];
    for await (const batch of consumer.batches({ until: "end" }))
      for (const message of batch) found.push(message.valueText());
    expectSame("the records", this.#written, found);
  }
}

function expectSame(what: string, expected: unknown, found: unknown): void {
  const wrong = differences(expected, found);
  if (wrong !== "") throw new Error(`${what}: ${wrong}`);
}
