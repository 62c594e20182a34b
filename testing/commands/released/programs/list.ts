// Programs and scripts that have worked with a release, and rely on more than the names that `surface` guards.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Site } from "../platform/site.ts";
import { valuesOf } from "./plan.ts";
import { runUserProgram } from "./run-user-program.ts";

export interface Program {
  readonly name: string;
  /** The format of the release that it was written for. */
  readonly format: number;
  /** The results, in any order. */
  readonly wanted: readonly string[];
  run(site: Site): Promise<string[]>;
}

async function send(site: Site, topic: string, ...values: string[]): Promise<void> {
  await site.producer.send(values.map((value) => ({ topic, key: value, value })));
}

async function sentBy(site: Site, program: string, topic: string): Promise<string[]> {
  await site.createTopics([topic]);
  await runUserProgram(site, program);
  return valuesOf(site, topic);
}

async function handledWithReplay(site: Site, topic: string): Promise<string[]> {
  await site.createTopics([topic, `${topic}.done`]);
  await send(site, topic, "a", "b", "c");
  await runUserProgram(site, "worker", topic, "3", "b");
  await site.blum("topic", "replay", `${topic}.dead`);
  await runUserProgram(site, "worker", topic, "1");
  return valuesOf(site, `${topic}.done`);
}

export const programs: readonly Program[] = [
  {
    name: "a check for readers lets a record be sent",
    format: 4,
    wanted: ['{"region":"south"}'],
    run: (site) => sentBy(site, "reader-check", "tickets"),
  },
  {
    name: "a schema refuses a write",
    format: 5,
    wanted: ["2"],
    run: (site) => sentBy(site, "schema-check", "weights"),
  },
  {
    name: "a worker with its own position handles a replayed letter",
    format: 4,
    wanted: ["a", "b", "c"],
    run: (site) => handledWithReplay(site, "ledger"),
  },
  {
    name: "a replay reaches no other group",
    format: 5,
    wanted: ["a", "b", "c", "the topic has a,b,c"],
    run: async (site) => [...(await handledWithReplay(site, "mail")), `the topic has ${await valuesOf(site, "mail")}`],
  },
  {
    name: "a deleted group makes an application send its rows again",
    format: 4,
    wanted: ["tea", "tea", "rice"],
    async run(site) {
      await site.createTopics(["prices", "price-list"]);
      for (const item of ["tea", "rice"]) {
        await send(site, "prices", item);
        await runUserProgram(site, "price-list", item);
        await site.blum("group", "delete", "price-list");
      }
      return valuesOf(site, "price-list");
    },
  },
  {
    name: "a sink runs with a compacted dead-letter topic",
    format: 4,
    wanted: ["first\n"],
    async run(site) {
      const file = join(site.root, "notes.txt");
      await site.createTopics(["notes"]);
      await site.admin.createTopic({ name: "notes.dead", configs: { "cleanup.policy": "compact" } });
      await send(site, "notes", "first");
      await site.startService("connect");
      await site.call("connect", "PUT", "/connectors/notes/config", {
        "connector.class": "FileStreamSink",
        "key.converter": "StringConverter",
        "value.converter": "StringConverter",
        "errors.tolerance": "all",
        "errors.deadletterqueue.topic.name": "notes.dead",
        topics: "notes",
        file,
      });
      return [
        await site.until("the sink writes", async () => (existsSync(file) && readFileSync(file, "utf8")) || false),
      ];
    },
  },
  {
    name: "a backup goes into dated folders",
    format: 4,
    wanted: [],
    async run(site) {
      const place = join(site.root, "backups", "year", "month");
      await site.createTopics(["saved"]);
      await site.blum("backup", "start", place, "--once", "--topics", "saved");
      await site.blum("backup", "verify", place);
      return [];
    },
  },
  {
    name: "a materialized table has partitions",
    format: 4,
    wanted: ['"total":3'],
    async run(site) {
      const script = `SET 'execution.runtime-mode' = 'batch';
        CREATE MATERIALIZED TABLE parts PARTITIONED BY (n) FRESHNESS = INTERVAL '1' MINUTE
          AS SELECT n FROM (VALUES (1), (2)) AS numbers (n);
        SELECT SUM(n) AS total FROM parts`;
      await site.startService("sql");
      return (await site.blum("sql", "--json", "--gateway", site.urlOf("sql"), script)).match(/"total":\d+/g) ?? [];
    },
  },
];
