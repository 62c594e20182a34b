// What Kafka Connect stores in its three topics: connectors with their target states, offsets, and statuses. One
// connector reads a file into a topic and another writes that topic to a file, so each line must arrive there once.
import { appendFileSync, existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "./site.ts";

const strings = { "value.converter": "org.apache.kafka.connect.storage.StringConverter" };
const source = { ...strings, "connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector" };
const sink = { ...strings, "connector.class": "FileStreamSink", topics: "routed-lines" };
const connectors = {
  source: {
    ...source,
    file: "in.txt",
    topic: "lines",
    transforms: "route",
    "transforms.route.type": "org.apache.kafka.connect.transforms.RegexRouter",
    "transforms.route.regex": "(.*)",
    "transforms.route.replacement": "routed-$1",
  },
  sink: { ...sink, file: "out.txt" },
  paused: { ...sink, file: "paused.txt" },
  stopped: { ...source, file: "in.txt", topic: "stopped-lines" },
  deleted: { ...source, file: "in.txt", topic: "deleted-lines" },
};

const lineCount = 20;
const linesOf = (round: number): string[] => Array.from({ length: lineCount }, (_, i) => `line ${round}.${i} größer`);
const append = (site: Site, round: number): void =>
  appendFileSync(join(site.root, "in.txt"), `${linesOf(round).join("\n")}\n`);

function written(site: Site, file: string): string[] {
  const path = join(site.root, file);
  return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
}

interface Status {
  readonly connector?: { readonly state: string };
  readonly tasks?: readonly { readonly state: string }[];
}

async function statesOf(site: Site, name: string): Promise<string> {
  const { connector, tasks = [] } = JSON.parse(
    (await site.ask("connect", "GET", `/connectors/${name}/status`)).text,
  ) as Status;
  return [connector, ...tasks].map((each) => each?.state).join(" ");
}

async function read(site: Site): Promise<string[]> {
  const lines: string[] = [];
  for (const name of Object.keys(connectors)) {
    for (const part of ["config", "tasks", "offsets", "topics"]) {
      const { status, text } = await site.ask("connect", "GET", `/connectors/${name}/${part}`);
      lines.push(`${name} ${part}: ${status} ${status === 200 ? text : ""}`);
    }
    const states = await site.until(`${name} is assigned`, async () => {
      const now = await statesOf(site, name);
      return !now.includes("UNASSIGNED") && now;
    });
    lines.push(`${name} states: ${states}`);
  }
  return lines;
}

export const storedConnectors: Stored = {
  name: "Connect's topics",
  async fill(site) {
    await site.startService("connect");
    await site.createTopics(["routed-lines"]);
    append(site, 0);
    const { size } = statSync(join(site.root, "in.txt"));
    for (const [name, config] of Object.entries(connectors))
      await site.call("connect", "PUT", `/connectors/${name}/config`, config);
    for (const [name, config] of Object.entries(connectors)) {
      const end = "topics" in config ? `"kafka_offset":${lineCount}}` : `"position":${size}}`;
      const has = async (part: string, text: string): Promise<boolean> =>
        (await site.ask("connect", "GET", `/connectors/${name}/${part}`)).text.includes(text);
      await site.until(
        `${name} has stored its offset`,
        async () => (await has("offsets", end)) && has("topics", "lines"),
      );
    }
    await site.call("connect", "PUT", "/connectors/paused/pause");
    await site.call("connect", "PUT", "/connectors/stopped/stop");
    await site.call("connect", "DELETE", "/connectors/deleted");
    for (const [name, states] of Object.entries({ paused: "PAUSED PAUSED", stopped: "STOPPED", deleted: "" }))
      await site.until(`the connector is ${name}`, async () => (await statesOf(site, name)) === states);
    return read(site);
  },
  async resume(site, before) {
    await site.startService("connect");
    const wrong = differencesOf(before, await read(site));
    append(site, 1);
    await site.call("connect", "PUT", "/connectors/paused/resume");
    const all = [...linesOf(0), ...linesOf(1)];
    for (const file of ["out.txt", "paused.txt"]) {
      await site.until(`${file} has the last line`, async () => written(site, file).includes(all.at(-1)!));
      wrong.push(...differencesOf(all, written(site, file)).map((text) => `${file}: ${text}`));
    }
    return wrong;
  },
  async damage(site) {
    await site.erase("connect-offsets", /"source"/);
    await site.erase("connect-status", /status-topic-stopped-lines/);
    await site.erase("connect-configs", /^target-state-stopped$|^connector-stopped$/);
    return [/out\.txt: now: +line 0\.0 /, /stopped topics/, /stopped config/];
  },
};
