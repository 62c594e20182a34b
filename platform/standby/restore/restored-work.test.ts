// Exactly-once programs and lake tables, through a backup and its restore.
import { Delivery } from "@blumfeld/catalog/delivery";
import { Producer } from "@blumfeld/client";
import { StoredTable } from "@blumfeld/iceberg/test-support/stored-table.ts";
import { expect, test } from "vitest";
import { verifyBackup } from "../backup/index.ts";
import { inLab } from "../test-support/lab.ts";
import { countedInTarget, startCounter } from "../test-support/programs.ts";

test("results and offsets are from the same checkpoint, also at a moment between two", () =>
  inLab(async (lab) => {
    const step = await startCounter(lab);
    await step();
    await lab.backUpOnce();
    await step();
    await lab.sites.sleep(500);
    const atMs = lab.sites.wallMs;
    await step();
    await lab.backUpOnce();
    await lab.restore({ atMs }, "-between");
    expect(await countedInTarget(lab, "-between")).toBe("11 at 1");
    // Without its input, no work is done again, so none is left out.
    await lab.restore({ atMs, topics: ["out"] }, "-alone");
    expect(await countedInTarget(lab, "-alone")).toBe("1212 at 0");
    await lab.restore();
    expect([await countedInTarget(lab), (await lab.plan()).remarks]).toEqual(["123123 at 3", []]);
  }));

test("a lake table's files are saved, checked and handed to the restored cluster", async () => {
  const table = await StoredTable.create();
  const entries = [await table.commit([1, "a"]), await table.commit([1, "b"])];
  await inLab(async (lab) => {
    const { files } = lab.sites;
    const producer = new Producer(lab.source.options);
    const enter = (name: string, entry: object) =>
      producer.send({
        topic: "_catalog",
        partition: 0,
        key: JSON.stringify(["table", "lake", name]),
        value: JSON.stringify(entry),
      });
    await enter("lost", { location: "file:///lost", "metadata-location": "file:///lost/metadata.json" });
    await lab.produce("orders", ["a"]);
    const times: number[] = [];
    for (const entry of entries) {
      await enter("orders", entry);
      await lab.backUpOnce({ warehouseFiles: table.store });
      times.push((await lab.plan()).atMs);
    }
    const metadataAt = async (atMs: number) =>
      (await lab.plan({ atMs })).warehouse?.tables.map((one) => one.metadataFile);
    const [first, second] = entries.map((entry) => entry["metadata-location"]);
    expect([await metadataAt(times[0]!), await metadataAt(times[1]! - 1)]).toEqual([[first], [first, second]]);
    expect(await verifyBackup(lab.store)).toMatchObject([
      { damageCount: 0, remarks: [expect.stringContaining("lake.lost")] },
    ]);
    expect(await lab.restore()).toEqual([]);
    expect((await new Delivery(lab.target.admin).update()).locations).toContain(second);

    files.set([...files.keys()].find((name) => name.endsWith(".lake"))!, Buffer.of(1));
    await expect(lab.plan()).rejects.toThrow("lake.orders cannot be restored");
    expect((await lab.plan({ topics: ["orders"] })).warehouse).toBeNull();
    expect(await verifyBackup(lab.store)).toMatchObject([{ damageCount: 2, intactUntilMs: null }]);
  });
});
