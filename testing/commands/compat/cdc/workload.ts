// Runs a recorded workload on a database, and collects what our connectors write. The SQL files in testing/golden/connect have commands in lines that begin
// with `-- @`; the README there describes them.

import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { Admin, Consumer } from "@blumfeld/client";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { goldenLines, goldenPath } from "../../../golden/index.ts";
import { until } from "../../../support/waiting.ts";
import type { WrittenRecord } from "./shown-records.ts";

export interface WorkloadOptions {
  /** The start of the recording's file names, such as `cdc-postgres`. */
  readonly name: string;
  readonly bootstrap: string;
  /** Runs SQL text as the database's own command line does: each statement in a transaction of its own. */
  readonly execute: (sql: string) => Promise<void>;
  /** The settings with which a connector reaches the database. */
  readonly login: Readonly<Record<string, string>>;
  /** The table into which the workload inserts a row for each of its steps, written as in the names of topics, for example `public.step`. */
  readonly stepTable: string;
  readonly say?: (line: string) => void;
}

const waitMsMax = 60_000;
const quietMs = 2000;

/** Resolves with all records of the connectors' topics, by topic and offset. */
export async function runWorkload(options: WorkloadOptions): Promise<WrittenRecord[]> {
  const { bootstrap, execute, login, name, say = () => {}, stepTable } = options;
  const configs = JSON.parse(goldenLines(`connect/${name}.connectors.json`).join("\n")) as Record<
    string,
    Record<string, string>
  >;
  const start = () =>
    startConnect({
      bootstrapServers: bootstrap,
      port: 0,
      plugins: connectors,
      properties: {
        "group.id": name,
        "config.storage.topic": "connect-configs",
        "offset.storage.topic": "connect-offsets",
        "status.storage.topic": "connect-status",
        "config.storage.replication.factor": "1",
        "offset.storage.replication.factor": "1",
        "status.storage.replication.factor": "1",
        "scheduled.rebalance.max.delay.ms": "0",
        "offset.flush.interval.ms": "500",
        "key.converter": "org.apache.kafka.connect.json.JsonConverter",
        "value.converter": "org.apache.kafka.connect.json.JsonConverter",
        // Java's default, with which the records were recorded. Ours keeps the NULLs of captured rows unless it is set.
        "value.converter.replace.null.with.default": "true",
      },
    });
  let worker = await start();
  try {
    const live: string[] = [];
    const step = async (text: string, only: readonly string[] = live): Promise<void> => {
      await execute(`INSERT INTO step (name) VALUES ('${text}');`);
      for (const connector of only) {
        const topic = `${configs[connector]!["topic.prefix"]}.${stepTable}`;
        const isThere = async (): Promise<boolean> =>
          (await readTopics(bootstrap, [topic])).some(({ value }) => value?.includes(`"name":"${text}"`));
        await until(isThere, { what: `${connector} has not sent the step ${text}`, timeout: waitMsMax, interval: 100 });
      }
    };
    let sql: string[] = [];
    for (const line of [...readFileSync(goldenPath(`connect/${name}.sql`), "utf8").split("\n"), "-- @end"]) {
      if (!line.startsWith("-- @")) {
        sql.push(line);
        continue;
      }
      if (sql.join("").trim() !== "") await execute(sql.join("\n"));
      sql = [];
      const [command, ...words] = line.slice(4).split(" ");
      say(line.slice(4));
      if (command === "connectors")
        for (const [connector, config] of Object.entries(configs)) {
          await put(worker.url, connector, { ...login, ...config });
          const isDone = async (): Promise<boolean> => {
            const status = (await ask(worker.url, `/connectors/${connector}/status`)) as {
              tasks?: { state: string; trace?: string }[];
            } | null;
            const failed = status?.tasks?.find(({ state }) => state === "FAILED");
            if (failed !== undefined) throw new Error(`${connector}: ${failed.trace}`);
            const records = await readTopics(bootstrap, await topicsOf(bootstrap, [config["topic.prefix"]!]));
            // The snapshot's last record has a mark, but a transform may have removed it. In that case, look for a row that is always in the snapshot: that of
            // Bob.
            return records.some(({ value }) => /"snapshot":"last"|"name":"Bob"/.test(value ?? ""));
          };
          await until(isDone, { what: `the snapshot of ${connector} does not end`, timeout: waitMsMax, interval: 100 });
          live.push(connector);
          await step(`begin ${connector}`, [connector]);
        }
      else if (command === "step") await step(words.join(" "));
      else if (command === "stop-worker") await worker.close();
      else if (command === "start-worker") worker = await start();
      else if (command === "wait")
        await untilQuiet(
          bootstrap,
          Object.values(configs).map((config) => config["topic.prefix"]!),
        );
    }
    const prefixes = Object.values(configs).map((config) => config["topic.prefix"]!);
    await untilQuiet(bootstrap, prefixes);
    return readTopics(bootstrap, await topicsOf(bootstrap, prefixes));
  } finally {
    await worker.close();
  }
}

async function untilQuiet(bootstrap: string, prefixes: readonly string[]): Promise<void> {
  let count = -1;
  for (let sinceMs = performance.now(); performance.now() - sinceMs < quietMs; await delay(300)) {
    const { length } = await readTopics(bootstrap, await topicsOf(bootstrap, prefixes));
    if (length !== count) sinceMs = performance.now();
    count = length;
  }
}

async function topicsOf(bootstrapServers: string, prefixes: readonly string[]): Promise<string[]> {
  await using admin = new Admin({ bootstrapServers });
  const names = (await admin.listTopics()).map(({ name }) => name);
  return names
    .filter((name) =>
      prefixes.some((prefix) => name === prefix || name.startsWith(`${prefix}.`) || name.startsWith(`${prefix}-`)),
    )
    .sort();
}

export async function readTopics(bootstrapServers: string, topics: readonly string[]): Promise<WrittenRecord[]> {
  if (topics.length === 0) return [];
  await using consumer = new Consumer({ bootstrapServers });
  const records: WrittenRecord[] = [];
  try {
    await consumer.assignTopics([...topics], "beginning");
    for await (const message of consumer.messages({ until: "end" }))
      records.push({
        topic: message.topic,
        offset: message.offset,
        key: message.keyText(),
        value: message.valueText(),
        headers: message.headers.map(({ key, value }) => [
          key,
          value === null ? null : Buffer.from(value).toString("utf8"),
        ]),
      });
  } catch (error) {
    // A topic is created only with its first record. So if it does not exist, there are no records yet.
    if (!/UNKNOWN_TOPIC|does not exist|unknown topic/i.test(String(error))) throw error;
  }
  return records.sort((one, other) =>
    one.topic < other.topic ? -1 : one.topic > other.topic ? 1 : one.offset - other.offset,
  );
}

async function ask(url: string, path: string): Promise<unknown> {
  const answer = await fetch(url + path);
  return answer.ok ? answer.json() : null;
}

async function put(url: string, connector: string, config: Readonly<Record<string, string>>): Promise<void> {
  for (const endMs = performance.now() + waitMsMax; ; await delay(200)) {
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify(config);
    const answer = await fetch(`${url}/connectors/${connector}/config`, { method: "PUT", headers, body });
    if (answer.ok) return;
    if (answer.status !== 409 || performance.now() > endMs) throw new Error(`${answer.status} ${await answer.text()}`);
  }
}
