// Tests how a local warehouse's files reach a backup, a restored cluster and a standby.
import { createHash } from "node:crypto";
import { Delivery } from "@blumfeld/catalog/delivery";
import { Producer } from "@blumfeld/client";
import type { FileSource } from "@blumfeld/iceberg/format";
import { StoredTable } from "@blumfeld/iceberg/test-support/stored-table.ts";
import { expect, test } from "vitest";
import { inLab, type Lab } from "../test-support/lab.ts";
import { allowLakeTakeOver, checkWarehouse, loadWarehouse, WarehouseBackup, WarehouseCopy } from "./index.ts";

async function enter({ source }: Lab, entry: object | null, name = "orders"): Promise<void> {
  const producer = new Producer(source.options);
  const key = JSON.stringify(["table", "lake", name]);
  await producer.send({ topic: "_catalog", partition: 0, key, value: entry && JSON.stringify(entry) });
  await producer.close();
  await source.refresh();
}

/** The delivered files, after checking that they have their originals' bytes. */
async function delivered({ target }: Lab, originals: ReadonlyMap<string, Buffer>): Promise<string[]> {
  const { locations, source } = await new Delivery(target.admin).update();
  for (const location of locations) expect((await source.read(location)).equals(originals.get(location)!)).toBe(true);
  return locations.sort();
}

async function twoCommits(root?: string) {
  const table = await StoredTable.create(root);
  const first = await table.commit([1, "a"], [2, "a"]);
  const second = await table.commit([1, "b"]);
  const needed = [...table.files.keys()].filter((file) => file !== first["metadata-location"]).sort();
  return { table, first, second, needed, originals: new Map(table.files) };
}

const saying = (text: string) => [{ text: expect.stringContaining(text) }];

test("a backup stores each file once, finds damage, and hands the files to the restored cluster", async () => {
  const { first, needed, originals, second, table } = await twoCommits();
  await inLab(async (lab) => {
    const { source, store, target } = lab;
    const created: string[] = [];
    const create: typeof store.create = (name, pieces) => store.create(name, pieces).finally(() => created.push(name));
    const open = () =>
      new WarehouseBackup(source, { ...store, files: (folder) => store.files(folder), create }, "000001", table.store);
    const backup = open();
    expect(await backup.save()).toEqual({ tables: [], omitted: [] });
    await enter(lab, { location: "s3://bucket/t", "metadata-location": "s3://bucket/t/m" }, "remote");
    await enter(lab, first);
    await backup.save();
    await enter(lab, second);
    const saved = await backup.save();
    expect(saved).toMatchObject({ tables: [{ name: "lake.orders", snapshotCount: 2 }], omitted: [] });
    expect(await open().save()).toEqual(saved);
    expect(created).toHaveLength(originals.size);
    expect(created[0]).toMatch(/^000001\/[\da-f]{32}-0\.lake$/);
    expect(await checkWarehouse(store, "000001", saved)).toEqual([]);

    table.files.clear();
    expect(await backup.save()).toEqual(saved);
    expect((await open().save()).tables).toEqual([]);
    const stale = await open().save(saved);
    expect(stale).toMatchObject({ tables: saved.tables, omitted: saying(`all of them in ${first.location}.`) });
    expect(await loadWarehouse(store, "000001", stale, target)).toMatchObject([
      { subject: "lake:lake.orders", kind: "doubtful" },
    ]);
    expect(await delivered(lab, originals)).toEqual(needed);
    expect(await loadWarehouse(store, "000001", null, source)).toMatchObject(
      saying("lake.orders are not copied: the backup"),
    );

    const objectOf = (ending: string): string => {
      const location = needed.find((file) => file.endsWith(ending))!;
      return `000001/${createHash("sha256").update(location).digest("hex").slice(0, 32)}-0.lake`;
    };
    await store.remove(objectOf(".parquet"));
    await store.create(objectOf(".parquet"), [Buffer.from("other bytes")]);
    expect(await checkWarehouse(store, "000001", saved)).toMatchObject(saying(".parquet is damaged"));
    await store.remove(objectOf("list.avro"));
    expect(await checkWarehouse(store, "000001", saved)).toMatchObject(saying("list.avro does not exist"));
  });
});

test("a standby has the files that the table needs, and keeps them when the disk is lost", async () => {
  const { first, needed, originals, second, table } = await twoCommits();
  await inLab(async (lab) => {
    const open = () => new WarehouseCopy(lab.source, lab.target, table.store);
    const copy = open();
    expect([await copy.sync(), await copy.compare()]).toEqual([[], []]);
    await enter(lab, first);
    expect(await copy.sync(0)).toEqual([]);
    expect(await delivered(lab, originals)).toHaveLength(1);
    expect(await copy.compare()).toMatchObject(saying("lake.orders are not copied"));
    await copy.sync();
    await enter(lab, second);
    const comparing = open().compare();
    await lab.sites.sleep(3_000);
    expect(await copy.sync()).toEqual([]);
    expect(await comparing).toMatchObject(saying("has the files"));
    expect(await delivered(lab, originals)).toEqual(needed);
    for (const [version, text] of [
      [0, "has the files of 1 lake table"],
      [1, "has the files of 1 lake table"],
      [2, "no recent state"],
    ] as const) {
      await enter(lab, { ...second, "metadata-location": `${second.location}/metadata/${version}-a.metadata.json` });
      expect(await copy.compare()).toMatchObject(saying(text));
    }
    expect(await open().sync()).toMatchObject(saying("this machine does not have"));
    expect(await delivered(lab, originals)).toEqual(needed);
    await enter(lab, null);
    await copy.sync();
    expect(await delivered(lab, originals)).toEqual([]);
  });
});

test("a served table is read from its folder, also while its snapshots expire", async () => {
  const { first, second, table } = await twoCommits("s3://blumfeld-lake");
  table.files.delete(table.lab.metadata.snapshots[0]!["manifest-list"]);
  await inLab(async (lab) => {
    const folder = "file:///lake";
    const disk: FileSource = {
      async read(location, range) {
        if (location.endsWith("/0-a.metadata.json")) await enter(lab, { ...second, folder });
        return table.store.read(`s3://blumfeld-lake${location.slice(folder.length)}`, range);
      },
    };
    const backup = new WarehouseBackup(lab.source, lab.store, "000001", disk);
    await enter(lab, first);
    expect((await backup.save()).omitted).toMatchObject(saying("in which folder"));
    await enter(lab, { ...first, folder });
    const saved = await backup.save();
    expect(saved).toMatchObject({
      tables: [{ metadataFile: second["metadata-location"], snapshotCount: 1 }],
      omitted: [],
    });
    expect(await checkWarehouse(lab.store, "000001", saved)).toEqual([]);
    await enter(lab, { ...second, folder, location: "s3://blumfeld-lake/other" });
    expect((await backup.save()).omitted).toMatchObject(saying("outside the table's folder"));

    for (const cluster of [lab.source, lab.target]) {
      await allowLakeTakeOver(cluster);
      expect((await new Delivery(cluster.admin).update()).allowsTakeOver).toBe(cluster === lab.source);
    }
  });
});

test("tables take turns when the time is short", async () => {
  const one = await twoCommits("/one");
  const other = await twoCommits("/two");
  for (const [file, bytes] of other.originals) one.table.files.set(file, bytes);
  await inLab(async (lab) => {
    await enter(lab, one.second, "one");
    await enter(lab, other.second, "two");
    const copy = new WarehouseCopy(lab.source, lab.target, one.table.store);
    for (const _ of [1, 2, 3]) await copy.sync(0);
    expect((await delivered(lab, one.table.files)).map((file) => file.slice(1, 4))).toEqual(["one", "one", "two"]);
  });
});
