// npm run check -- compat streams: tests that an application in Java and one of this project can take turns under the
// same application id. Both use the same group, the same repartition topic and the same changelog, and each continues
// the other's counts.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer, string } from "@blumfeld/client";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";
import { Member, until } from "../members/member.ts";
import { startTarget, type Target } from "../runner/broker.ts";
import { type Check, judge } from "../runner/checks.ts";
import type { Program } from "../runner/client.ts";
import { javaProgram } from "../runner/java.ts";
import type { ClientReport } from "../runner/report.ts";

export const streamsRun = "streams";

const applicationId = "word-count";
const text = { key: string(), value: string() };
const words = ["ada", "ben", "eve"];
const linesPerTurn = 50;
const turnMsMax = 90_000;
const properties = {
  "group.streams.min.heartbeat.interval.ms": 300,
  "group.streams.heartbeat.interval.ms": 500,
  "group.streams.initial.rebalance.delay.ms": 0,
};

/** Which application an instance belongs to, and the topics that it reads and writes. */
interface Application {
  readonly applicationId: string;
  readonly protocol: "streams" | "classic";
  readonly input: string;
  readonly output: string;
}

const inTurns: Application = { applicationId, protocol: "streams", input: "lines", output: "counts" };
const together: Application = {
  applicationId: "word-count-classic",
  protocol: "classic",
  input: "classic-lines",
  output: "classic-counts",
};

/** Starts an instance. Resolves with the function that stops it. */
type Start = (
  bootstrapServers: string,
  stateDirectory: string,
  application?: Application,
) => Promise<() => Promise<unknown>>;

/** The topology of members-streams/WordCountMain.java. */
function wordCount({ input, output }: Application) {
  const builder = new StreamsBuilder();
  builder
    .stream(input, text)
    .flatMapValues((line) => line.split(" "))
    .selectKey((_key, word) => word)
    .groupByKey({ name: "by-word", ...text })
    .count({ store: "counts", type: "memory", key: string() })
    .toStream()
    .mapValues(String)
    .to(output, text);
  return builder.build();
}

const startOurs: Start = async (bootstrapServers, stateDirectory, application = inTurns) => {
  const options = { processingGuarantee: "exactly_once_v2", cacheBytesMax: 0, replicationFactor: 1 } as const;
  const app = new KafkaStreams(wordCount(application), {
    ...options,
    applicationId: application.applicationId,
    groupProtocol: application.protocol,
    bootstrapServers,
    stateDirectory,
  });
  await app.start();
  return () => app.close();
};

const startJavas =
  (program: Program): Start =>
  async (bootstrap, stateDirectory, application = inTurns) => {
    const options = {
      bootstrap,
      topic: application.input,
      output: application.output,
      session: 0,
      "application.id": application.applicationId,
      "group.protocol": application.protocol,
      "state.dir": stateDirectory,
    };
    const pairs = Object.entries(options).map(([name, value]) => `${name}=${value}`);
    const member = new Member("java", program, ["wordcount", ...pairs], []);
    await until(
      "Java's application starts",
      turnMsMax,
      () => member.isStarted,
      () => member.errors.slice(-500),
    );
    return () => member.leave();
  };

export async function runStreams(options: {
  readonly target: Target;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const java = startJavas(
    await javaProgram(["members-streams", "members", "java"], "WordCountMain", { streams: true }),
  );
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
  const broker = await startTarget(options.target, join(workDir, "data"), properties);
  const checks: Check[] = [];
  try {
    const client = { bootstrapServers: broker.bootstrap };
    await using admin = new Admin(client);
    await admin.createTopics(["lines", "counts"].map((name) => ({ name, partitions: 2, replicationFactor: 1 })));
    await using producer = new Producer(client);
    await using consumer = new Consumer({ ...client, isolationLevel: "read_committed" });
    await consumer.assignTopics(["counts"], "beginning");
    const results: string[] = [];
    const turns = [
      ["java", java],
      ["ours", startOurs],
      ["java again", java],
      ["ours again", startOurs],
    ] as const;
    for (const [index, [name, start]] of turns.entries()) {
      const stop = await start(client.bootstrapServers, join(workDir, `state-${index}`));
      const value = words.join(" ");
      await producer.send(
        Array.from({ length: linesPerTurn }, (_, line) => ({ topic: "lines", key: `${line}`, value })),
      );
      const lineCount = (index + 1) * linesPerTurn;
      const read = async () => {
        for (const message of await consumer.poll(100)) results.push(`${message.key}=${message.valueText()}`);
        return results.length >= lineCount * words.length;
      };
      const why = await until(
        `${lineCount} lines are counted`,
        turnMsMax,
        read,
        () => `${results.length} results`,
      ).then(() => "", String);
      await stop();
      const expected = words.flatMap((word) => Array.from({ length: lineCount }, (_, count) => `${word}=${count + 1}`));
      const isEqual = [...results].sort().join() === expected.sort().join();
      checks.push({
        name: `${name}: each word's count goes on, and each result comes once`,
        ok: isEqual,
        why: why || `the last results are ${results.slice(-6).join(", ")}`,
      });
      options.say(`${name}: ${results.length} results`);
      if (!isEqual) break;
    }
    checks.push(await shareGroup(client.bootstrapServers, workDir, java));
  } finally {
    await broker.stop();
    rmSync(workDir, { recursive: true, force: true });
  }
  return { client: streamsRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

/** An instance in Java and one of this project are in one group with the classic protocol, and divide the tasks. Either of them may be the leader. */
async function shareGroup(bootstrapServers: string, workDir: string, java: Start): Promise<Check> {
  const { applicationId: groupId, input, output } = together;
  await using admin = new Admin({ bootstrapServers });
  await admin.createTopics([input, output].map((name) => ({ name, partitions: 2, replicationFactor: 1 })));
  const stops = [
    await java(bootstrapServers, join(workDir, "together-java"), together),
    await startOurs(bootstrapServers, join(workDir, "together-ours"), together),
  ];
  const results: string[] = [];
  let why = "";
  try {
    const bothWork = async () => {
      const [group] = await admin.describeGroups([groupId]);
      return group!.members.length === 2 && group!.members.every(({ assignment }) => assignment.length > 0);
    };
    await until("both have tasks", turnMsMax, bothWork, () => "");
    await using producer = new Producer({ bootstrapServers });
    await producer.send(
      Array.from({ length: linesPerTurn }, (_, line) => ({ topic: input, key: `${line}`, value: words.join(" ") })),
    );
    await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
    await consumer.assignTopics([output], "beginning");
    const read = async () => {
      for (const message of await consumer.poll(100)) results.push(`${message.key}=${message.valueText()}`);
      return results.length >= linesPerTurn * words.length;
    };
    await until("all lines are counted", turnMsMax, read, () => `${results.length} results`);
  } catch (error) {
    why = String(error);
  } finally {
    for (const stop of stops) await stop();
  }
  const expected = words.flatMap((word) => Array.from({ length: linesPerTurn }, (_, count) => `${word}=${count + 1}`));
  const ok = results.sort().join() === expected.sort().join();
  return {
    name: "both together in one classic group: each result comes once",
    ok,
    why: why || `${results.length} results`,
  };
}
