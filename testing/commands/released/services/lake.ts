// What the lake stores: the catalog's topic, the tables in the warehouse with their writers' offsets, and the key index
// of an upsert table. The topics keep all of their records, so a sink that loses its offsets repeats rows.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { parseExact } from "@blumfeld/core/json";
import type { LoadedTable, TableMetadata } from "@blumfeld/iceberg/format";
import { headOf } from "@blumfeld/iceberg/format";
import { contentOf, memoryStore, scan } from "@blumfeld/iceberg/test-support/memory-lake.ts";
import { differencesOf } from "../differences.ts";
import type { Site, Stored } from "../platform/site.ts";

/** Each name is that of a topic, of its connector, and of its table in the namespace `shop`. */
const sinks = {
  clicks: { "iceberg.tables.default-partition-by": "bucket(id, 2)" },
  // This one is stopped and loses its group, so only the table knows its offsets.
  views: {},
  stock: {
    "iceberg.tables.upsert-mode-enabled": "true",
    "iceberg.tables.default-id-columns": "id",
    "iceberg.tables.index-dir": "keys",
    // A merge would read the data files, and `rereadFiles` would take that for a lost index.
    "iceberg.tables.maintenance-enabled": "false",
  },
};
type Name = keyof typeof sinks;
const names = Object.keys(sinks) as Name[];

const partitions = 2;
/** The release writes two rounds, so that its upsert table has delete files too. */
const releasedRounds = [0, 1];
const nextRound = 2;

interface Change {
  readonly id: number;
  /** Null deletes the row. */
  readonly note: string | null;
}

/** Each round adds six ids. In the upsert table it also changes and deletes rows of every round before it. */
function changesOf(name: Name, round: number): Change[] {
  const added = Array.from({ length: 6 }, (_, at) => ({ id: 10 * round + at, note: `größe ${round}` }));
  const older = Array.from({ length: name === "stock" ? round : 0 }, (_, before) => [
    { id: 10 * before, note: `changed in ${round}` },
    { id: 10 * before + round, note: null },
  ]);
  return [...older.flat(), ...added];
}

function rowsAfter(name: Name, round: number): string[] {
  const changes = Array.from({ length: round + 1 }, (_, each) => changesOf(name, each)).flat();
  const notes = new Map(changes.map(({ id, note }) => [id, note]));
  return [...notes].filter(([, note]) => note !== null).map((row) => row.join(" "));
}

async function load(site: Site, name: Name): Promise<LoadedTable | null> {
  const { status, text } = await site.ask("catalog", "GET", `/v1/namespaces/shop/tables/${name}`);
  if (status !== 200) return null;
  const { metadata } = parseExact(text) as unknown as { metadata: TableMetadata };
  const files = [...site.bucket.objects].map(([key, bytes]) => [locationOf(site, key), bytes] as const);
  return { metadata, store: memoryStore(new Map(files)) };
}

const locationOf = (site: Site, key: string): string => `s3://${site.bucket.name}/${key}`;

/** Writes a round, waits until the table has the last row of each partition, and returns what is wrong with it. */
async function feed(site: Site, name: Name, round: number): Promise<string[]> {
  const changes = changesOf(name, round);
  await site.producer.send(
    changes.map(({ id, note }) => ({
      topic: name,
      partition: id % partitions,
      key: JSON.stringify({ id }),
      value: note === null ? null : JSON.stringify({ id, note }),
    })),
  );
  const lasts = changes.slice(-partitions).map(({ id, note }) => `${id} ${note}`);
  const outcome = await site.until(`the table ${name} has round ${round}`, async () => {
    const table = await load(site, name);
    const rows = table === null ? [] : (await scan(table)).map((row) => row.join(" "));
    if (lasts.every((row) => rows.includes(row))) return rows;
    const { text } = await site.ask("connect", "GET", `/connectors/${name}/status`);
    return text.includes('"FAILED"') && text.slice(0, 1000);
  });
  if (typeof outcome === "string") return [`${name}: the sink fails: ${outcome}`];
  return differencesOf(rowsAfter(name, round), outcome).map((text) => `${name}: ${text}`);
}

async function read(site: Site, parent: readonly string[] = []): Promise<string[]> {
  const pathOf = (levels: readonly string[]): string => levels.join("%1F");
  const get = <Body>(path: string) => site.call<Body>("catalog", "GET", `/v1/namespaces${path}`);
  const { namespaces } = await get<{ namespaces: string[][] }>(parent.length === 0 ? "" : `?parent=${pathOf(parent)}`);
  const lines: string[] = [];
  for (const namespace of namespaces) {
    const path = `/${pathOf(namespace)}`;
    const { properties } = await get<{ properties: unknown }>(path);
    lines.push(`namespace ${namespace.join(".")} ${JSON.stringify(properties)}`);
    for (const { name } of (await get<{ identifiers: { name: string }[] }>(`${path}/tables`)).identifiers) {
      const { metadata } = await get<{ metadata: TableMetadata }>(`${path}/tables/${name}`);
      const parts = ["table-uuid", "location", "schemas", "partition-specs", "last-sequence-number"] as const;
      lines.push(
        ...parts.map((part) => `table ${namespace.join(".")}.${name} ${part} ${JSON.stringify(metadata[part])}`),
      );
    }
    lines.push(...(await read(site, namespace)));
  }
  return lines;
}

/** Leaves a nested namespace with a renamed table, and the tombstones of a namespace and a table. */
async function fillCatalog(site: Site): Promise<void> {
  const post = (path: string, body: unknown) => site.call("catalog", "POST", `/v1/${path}`, body);
  const schema = { type: "struct", fields: [{ id: 1, name: "id", type: "long", required: true }] };
  for (const namespace of [["shop"], ["shop", "archive"], ["dropped"]])
    await post("namespaces", { namespace, properties: { team: "größe", removed: "soon" } });
  await post("namespaces/shop/properties", { updates: { tier: "gold" }, removals: ["removed"] });
  for (const name of ["draft", "dropped"]) await post("namespaces/shop/tables", { name, schema });
  await post("tables/rename", {
    source: { namespace: ["shop"], name: "draft" },
    destination: { namespace: ["shop", "archive"], name: "renamed" },
  });
  for (const path of ["shop/tables/dropped", "dropped"]) await site.call("catalog", "DELETE", `/v1/namespaces/${path}`);
}

async function fillTable(site: Site, name: Name): Promise<void> {
  await site.call("connect", "PUT", `/connectors/${name}/config`, {
    "connector.class": "IcebergSink",
    topics: name,
    "key.converter": "org.apache.kafka.connect.json.JsonConverter",
    "key.converter.schemas.enable": "false",
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
    "iceberg.tables": `shop.${name}`,
    "iceberg.tables.auto-create-enabled": "true",
    "iceberg.control.commit.interval-ms": "200",
    ...sinks[name],
  });
  for (const round of releasedRounds) {
    const wrong = await feed(site, name, round);
    if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
  }
}

async function dataFilesOf(site: Site, name: Name): Promise<string[]> {
  const table = (await load(site, name))!;
  const { entries } = await contentOf(table, headOf(table.metadata, "main")!);
  return entries.filter(({ data_file: file }) => file.content === 0).map(({ data_file: file }) => file.file_path);
}

/**
 * A sink that cannot use the key index builds it again from the data files, and the rows are right all the same. That is
 * allowed after a kill, and in an archive, because the index's folder is named after the user who has written it.
 */
function rereadFiles(site: Site, files: readonly string[]): string[] {
  if (site.ending !== "cleanly" || site.isMoved) return [];
  const isReread = [...site.bucket.readKeys].some((key) => files.includes(locationOf(site, key)));
  return isReread ? ["stock: the key index was built again"] : [];
}

const start = (site: Site) => Promise.all([site.startService("catalog"), site.startService("connect")]);

export const storedTables: Stored = {
  name: "the lake",
  async fill(site) {
    await start(site);
    await site.createTopics(names, partitions);
    await fillCatalog(site);
    await Promise.all(names.map((name) => fillTable(site, name)));
    await site.call("connect", "PUT", "/connectors/views/stop");
    await site.until("the stopped sink's group is deleted", async () => {
      const [outcome] = await site.admin.deleteGroups(["connect-views"]);
      return outcome!.error === null;
    });
    return read(site);
  },
  async resume(site, before) {
    await start(site);
    const wrong = differencesOf(before, await read(site));
    if (wrong.some((text) => names.some((name) => text.includes(`shop.${name}`)))) return wrong;
    const files = await dataFilesOf(site, "stock");
    await site.call("connect", "PUT", "/connectors/views/resume");
    const rows = await Promise.all(names.map((name) => feed(site, name, nextRound)));
    return [...wrong, ...rows.flat(), ...rereadFiles(site, files)];
  },
  async damage(site) {
    await site.erase("_catalog", /"renamed"/);
    rmSync(join(site.root, "keys"), { recursive: true });
    await site.producer.send({ topic: "views", partition: 0, value: JSON.stringify(changesOf("views", 0)[0]) });
    return [/before: table shop\.archive\.renamed/, /the key index was built again/, /views: now: +0 /];
  },
};
