// Judges what a site has stored: each topic, file and kind of metadata must be in the inventory of state.
import { readdirSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { notInInventory } from "@blumfeld/standby/inventory";
import { poll } from "../waiting.ts";
import type { World } from "../world.ts";

/** The parts name these in their settings and statements. */
const namedTopic =
  /^(own-worker-|k?sql-table$|shop-(orders|payments|outbox-offsets|billing-dead)$|SHOP_REVENUE$)|retry-worker\.(dead|retry)/;

/** Turns Kafka's `TOPIC_RECORD` into `TopicRecord`. */
const typeNameOf = (constant: string): string =>
  constant.toLowerCase().replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());

function filesBelow(folder: string): string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
      entry.isDirectory() ? filesBelow(join(folder, entry.name)) : join(folder, entry.name),
    );
  } catch (error) {
    // The site runs meanwhile.
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

export async function judgeStoredState({ faults, machine: { site }, users }: World): Promise<void> {
  if (faults.size > 0) return;
  await using admin = users.admin();
  const topics = (await admin.listTopics())
    .map(({ name }) => name)
    .filter((name) => !users.topics.has(name) && !namedTopic.test(name));

  const segments = filesBelow(join(site.folder, "data/__cluster_metadata-0")).filter((path) => path.endsWith(".log"));
  const { output } = await site.blum("kafka-dump-log", "--cluster-metadata-decoder", "--files", segments.join(","));
  const records = [...new Set(output.match(/(?<="type":")\w+_RECORD/g))].map(typeNameOf);
  // A repair of the log may have replaced all its records by a snapshot.
  const hasBytes = segments.some((path) => (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0);
  if (records.length === 0 && hasBytes) throw new Error(`the metadata log cannot be read: ${output.slice(-500)}`);

  const presentFiles = (): string[] =>
    filesBelow(site.folder).map((path) => relative(site.folder, path).replace(/^data/, "DATA"));
  let files = presentFiles();
  /** A file that is only on its way to be renamed or deleted is no state. */
  function lastingFiles(): string[] {
    const present = new Set(presentFiles());
    files = files.filter((path) => present.has(path) && !/\.deleted$|-delete\//.test(path));
    return notInInventory({ files });
  }
  const unlisted = [
    ...notInInventory({ records, topics }),
    ...(await poll(lastingFiles, ({ length }) => length === 0)),
  ];
  if (unlisted.length > 0) faults.set("inventory", `it lacks ${unlisted.join(", ")}`);
}
