import { expect, test, vi } from "vitest";
import { itemKey } from "../inventory/kind.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { filesOf, LocalTables, omission, reasonOf } from "./local-tables.ts";

test(
  "the catalog is read from where it was left, and anew after an error or in another topic",
  withFakes(async ({ source }) => {
    const tables = new LocalTables(source);
    const namesWith = async (...names: string[]) => {
      source.tables.set(
        "_catalog",
        names.map((name) => ({
          key: itemKey("table", "lake", name),
          value: JSON.stringify({ location: name === "far" ? "s3://bucket/t" : "file:///t" }),
        })),
      );
      await source.refresh();
      return (await tables.read()).map(({ name }) => name).join();
    };
    expect(await namesWith("a")).toBe("");
    source.add("_catalog");
    expect([await namesWith("a", "far"), await namesWith("read", "read", "b")]).toEqual(["lake.a", "lake.a,lake.b"]);
    await expect(namesWith("c")).rejects.toThrow("OFFSET_OUT_OF_RANGE");
    expect(await namesWith("c")).toBe("lake.c");
    source.add("_catalog");
    expect(await namesWith("d")).toBe("lake.d");
    source.stub({ describeTopics: async () => [{ error: null, partitions: [{ leader: -1 }] }] });
    await expect(tables.read()).rejects.toThrow(/^_catalog: .*LEADER_NOT_AVAILABLE/);
    expect(() => reasonOf(new Error("broken"))).toThrow("broken");
    expect(omission("t", "why")).toMatchObject({
      subject: "lake:t",
      kind: "doubtful",
      table: "t",
      text: expect.stringContaining("t are not copied: why."),
    });
  }),
);

test("a served file is read from its table's folder, which the catalog must have stored", async () => {
  const disk = { read: vi.fn() };
  const table = { name: "t", location: "s3://blumfeld-lake/t", "metadata-location": "s3://blumfeld-lake/t/m" };
  const range = { start: 1, end: 2 };
  await filesOf({ ...table, folder: "file:///lake" }, disk).read(table["metadata-location"], range);
  expect(disk.read).toHaveBeenCalledWith("file:///lake/t/m", range);
  expect(await filesOf(table, disk).read(table["metadata-location"]).catch(reasonOf)).toContain("in which folder");
});
