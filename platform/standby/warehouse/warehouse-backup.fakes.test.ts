import { createHash } from "node:crypto";
import { StoredTable } from "@blumfeld/iceberg/test-support/stored-table.ts";
import { expect, test, vi } from "vitest";
import { itemKey } from "../inventory/kind.ts";
import { type Fakes, withFakes } from "../test-support/fake-cluster.ts";
import { TopicTarget } from "./topic-target.ts";
import { checkWarehouse, loadWarehouse, WarehouseBackup } from "./warehouse-backup.ts";

const objectOf = (file: string) => `000001/${createHash("sha256").update(file).digest("hex").slice(0, 32)}-0.lake`;

/** Runs a test whose source has one table, which it shows from the next refresh on. */
const withTable =
  (work: (fakes: Fakes, table: StoredTable, open: () => WarehouseBackup) => Promise<void>) => async () => {
    const table = await StoredTable.create();
    const entry = await table.commit([1, "a"]);
    await withFakes((fakes) => {
      const { source, store } = fakes;
      source.add("_catalog");
      source.tables.set("_catalog", [{ key: itemKey("table", "lake", "orders"), value: JSON.stringify(entry) }]);
      return work(fakes, table, () => new WarehouseBackup(source, store, "000001", table.store));
    })();
  };

test(
  "a file is stored once under the hash of its location, and a lost table keeps its former state",
  withTable(async ({ source, store }, table, open) => {
    const create = vi.spyOn(store, "create");
    await source.refresh();
    const backup = open();
    const saved = await backup.save();
    expect(saved).toMatchObject({ tables: [{ name: "lake.orders", snapshotCount: 1 }], omitted: [] });
    expect([await backup.save(), await open().save()]).toEqual([saved, saved]);
    expect(create.mock.calls.map(([name]) => name).sort()).toEqual([...table.files.keys()].map(objectOf).sort());
    table.files.clear();
    const former = { ...saved, tables: [{ ...saved.tables[0]!, location: "/dropped" }, ...saved.tables] };
    expect(await open().save(former)).toMatchObject({ tables: saved.tables, omitted: [{ table: "lake.orders" }] });
  }),
);

test(
  "a restore hands over all saved files, and names the tables that lack theirs",
  withTable(async ({ source, store, target }, table, open) => {
    expect(await loadWarehouse(store, "000001", null, source)).toMatchObject([
      { kind: "doubtful", table: "lake.orders" },
    ]);
    const saved = await open().save();
    const put = vi.spyOn(TopicTarget.prototype, "put").mockResolvedValue();
    expect(await loadWarehouse(store, "000001", saved, target)).toEqual([]);
    expect(new Set(put.mock.calls.map(([{ location }]) => location))).toEqual(new Set(table.files.keys()));
    expect(await checkWarehouse(store, "000001", saved)).toEqual([]);
    await store.remove(objectOf([...table.files.keys()].find((file) => file.endsWith(".parquet"))!));
    expect(await checkWarehouse(store, "000001", saved)).toEqual([
      {
        subject: "lake:lake.orders",
        kind: "missing",
        table: "lake.orders",
        text: expect.stringContaining("lake.orders cannot be restored from /backup"),
      },
    ]);
  }),
);
