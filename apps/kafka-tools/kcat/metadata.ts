// `kcat -L` and `-Q`: lists a cluster's brokers and topics, and looks up offsets by time.
import { Admin, adminOptionsFromProperties, type OffsetSpec, type TopicDescription } from "@blumfeld/client";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import { type KcatFlags, propertiesOf, usage } from "./flags.ts";

async function withKcatAdmin(io: CliIo, flags: KcatFlags, work: (admin: Admin) => Promise<void>): Promise<void> {
  const { options } = asUsage(() => adminOptionsFromProperties(propertiesOf(io, flags, "admin")));
  const admin = new Admin({ ...options, apiTimeoutMs: Number(flags.m) * 1000 });
  try {
    await work(admin);
  } finally {
    await admin.close();
  }
}

export async function listMetadata(io: CliIo, flags: KcatFlags): Promise<void> {
  const topic = flags.t?.at(-1) ?? null;
  await withKcatAdmin(io, flags, async (admin) => {
    const { controllerId, nodes } = await admin.describeCluster();
    const names = topic === null ? (await admin.listTopics()).map(({ name }) => name) : [topic];
    const topics = names.length === 0 ? [] : await admin.describeTopics(names);
    const brokers = nodes.map(({ host, nodeId, port }) => ({ id: nodeId, name: `${host}:${port}` }));
    // kcat prints which broker answered. This project's client does not tell, so the first broker is printed.
    const origin = { id: brokers[0]?.id ?? -1, name: `${brokers[0]?.name}/${brokers[0]?.id}` };
    if (flags.J === true) {
      const query = { topic: topic ?? "*" };
      const answer = {
        originating_broker: origin,
        query,
        controllerid: controllerId,
        brokers,
        topics: topics.map(topicJson),
      };
      return io.out(JSON.stringify(answer));
    }
    const lines = [
      `Metadata for ${topic ?? "all topics"} (from broker ${origin.id}: ${origin.name}):`,
      ` ${brokers.length} brokers:`,
      ...brokers.map(({ id, name }) => `  broker ${id} at ${name}${id === controllerId ? " (controller)" : ""}`),
      ` ${topics.length} topics:`,
      ...topics.flatMap(topicLines),
    ];
    io.out(`${lines.join("\n")}\n`);
  });
}

const errorTexts: Readonly<Record<string, string>> = {
  UNKNOWN_TOPIC_OR_PARTITION: "Broker: Unknown topic or partition",
  TOPIC_AUTHORIZATION_FAILED: "Broker: Topic authorization failed",
  INVALID_TOPIC_EXCEPTION: "Broker: Invalid topic",
  LEADER_NOT_AVAILABLE: "Broker: Leader not available",
};

function errorText({ error }: Pick<TopicDescription, "error">): string | null {
  return error === null ? null : (errorTexts[error.code] ?? `Broker: ${error.message}`);
}

function topicJson(topic: TopicDescription): object {
  const ids = (all: readonly number[]): object[] => all.map((id) => ({ id }));
  const error = errorText(topic);
  return {
    topic: topic.name,
    ...(error === null ? {} : { error }),
    partitions: topic.partitions.map(({ isr, leader, partition, replicas }) => {
      return { partition, leader, replicas: ids(replicas), isrs: ids(isr) };
    }),
  };
}

function topicLines(topic: TopicDescription): string[] {
  const error = errorText(topic);
  return [
    `  topic "${topic.name}" with ${topic.partitions.length} partitions:${error === null ? "" : ` ${error}`}`,
    ...topic.partitions.map(
      ({ isr, leader, partition, replicas }) =>
        `    partition ${partition}, leader ${leader}, replicas: ${replicas.join(",")}, isrs: ${isr.join(",")}`,
    ),
  ];
}

interface Question {
  readonly topic: string;
  readonly partition: number;
  readonly spec: OffsetSpec;
}

export async function queryOffsets(io: CliIo, flags: KcatFlags): Promise<void> {
  const questions = (flags.t ?? []).map(questionOf);
  if (questions.length === 0) throw usage("-t <topic>:<partition>:<timestamp> missing", "as in -Q -t orders:0:-1");
  questions.sort((one, other) =>
    one.topic === other.topic ? one.partition - other.partition : one.topic < other.topic ? -1 : 1,
  );
  await withKcatAdmin(io, flags, async (admin) => {
    const found = await admin.listOffsets(questions);
    const offsets = questions.map(({ partition, topic }) => {
      const one = found.find((answer) => answer.topic === topic && answer.partition === partition)!;
      return { topic, partition, offset: one.offset };
    });
    if (flags.J !== true)
      return io.out(
        offsets.map(({ offset, partition, topic }) => `${topic} [${partition}] offset ${offset}\n`).join(""),
      );
    // The JSON is built as text: an object would put the partitions before the topic's name, because their keys are numbers.
    const topics = [...new Set(offsets.map(({ topic }) => topic))].map((topic) => {
      const places = offsets.filter((one) => one.topic === topic);
      const parts = places.map(
        ({ offset, partition }) => `"${partition}":{"partition":${partition},"offset":${offset}}`,
      );
      return `"${topic}":{"topic":"${topic}",${parts.join(",")}}`;
    });
    io.out(`{${topics.join(",")}}`);
  });
}

function questionOf(text: string): Question {
  const match = /^([^:]+):(\d+):(-?\d+)$/.exec(text);
  if (match === null)
    throw usage(`-t ${text}: expected "topic:partition:timestamp"`, "as in -Q -t orders:0:1700000000000");
  const timestamp = Number(match[3]);
  const spec = timestamp === -1 ? "latest" : timestamp === -2 ? "earliest" : { timestamp };
  return { topic: match[1]!, partition: Number(match[2]), spec };
}
