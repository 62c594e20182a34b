// What Kafka Streams stores: state folders with their checkpoints. A store without a changelog shows that the folder
// was opened, and the count of restored records shows that the checkpoints were.
import { rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "./site.ts";

const partitions = 2;
type Click = readonly [key: string, timestamp: number];

const first: readonly Click[] = [
  ["a", 100],
  ["a", 1200],
  ["b", 500],
  ["c", 100],
];
const second: readonly Click[] = [
  ["a", 1300],
  ["a", 5000],
  ["b", 1400],
];
/**
 * The stores after both lists of clicks. Windows have one second, and a session ends after one second without a click.
 */
const afterBoth = [
  "records restored from changelogs: 0",
  ...["counts", "unlogged"].map((store) => `${store}: a 4, b 2, c 1`),
  "windows: a 0-1000 1, a 1000-2000 2, a 5000-6000 1, b 0-1000 1, b 1000-2000 1, c 0-1000 1",
  "sessions: a 100-100 1, a 1200-1300 2, a 5000-5000 1, b 500-1400 2, c 100-100 1",
];

export function startApplication(site: Site, guarantee: "exactly_once_v2" | "default"): Promise<void> {
  const tsx = pathToFileURL(createRequire(import.meta.url).resolve("tsx")).href;
  const program = fileURLToPath(new URL("streams-program.ts", import.meta.url));
  const args = [site.build, site.nodes.bootstrapServers, `${site.portOf("streams")}`, guarantee];
  return site.startProgram("streams", ["--import", tsx, program, ...args]);
}

/** Sends records, and waits until the application has committed their offsets. */
async function feed(
  site: Site,
  records: readonly { key: string; value: string; timestamp: number; partition?: number }[],
) {
  const sent = await Promise.all(records.map((record) => site.producer.send({ topic: "clicks", ...record })));
  await site.until("the application has committed", async () => {
    const offsets = await site.admin.listGroupOffsets("released");
    return sent.every((one) =>
      offsets.some(({ offset, partition }) => partition === one.partition && offset > one.offset),
    );
  });
}

async function count(site: Site, clicks: readonly Click[]): Promise<void> {
  await feed(
    site,
    clicks.map(([key, timestamp]) => ({ key, timestamp, value: "click" })),
  );
  // Stores are written after the offsets. When a later commit is visible, that has happened.
  await feed(
    site,
    Array.from({ length: partitions }, (_, partition) => ({ partition, key: "", value: "ignored", timestamp: 0 })),
  );
}

const read = (site: Site): Promise<string[]> => site.call("streams", "GET", "/stores");

export const storedState: Stored = {
  name: "Streams' state",
  async fill(site) {
    await site.createTopics(["clicks"], partitions);
    await startApplication(site, "exactly_once_v2");
    await count(site, first);
    return read(site);
  },
  async resume(site, before) {
    await startApplication(site, "exactly_once_v2");
    const wrong = differencesOf(before, await read(site));
    await count(site, second);
    return [...wrong, ...differencesOf(afterBoth, await read(site))];
  },
  async damage(site) {
    rmSync(join(site.root, "streams"), { recursive: true });
    return [/now: +unlogged/, /now: +records restored/];
  },
};
