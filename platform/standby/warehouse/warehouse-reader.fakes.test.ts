import { FileMissing } from "@blumfeld/iceberg/format";
import { expect, test, vi } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { LocalTables } from "./local-tables.ts";
import { TableCopier } from "./table-copier.ts";
import { TimeIsUp, WarehouseReader } from "./warehouse-reader.ts";

const tableOf = (name: string, version = 0) => ({
  name,
  folder: "/lake",
  location: `/lake/${name}`,
  "metadata-location": `${name}${version}`,
});

test(
  "the table after the first late one goes first next time, and a copier lasts as long as its table",
  withFakes(async ({ source }) => {
    const read = vi.spyOn(LocalTables.prototype, "read");
    const copy = vi.spyOn(TableCopier.prototype, "copy");
    const reader = new WarehouseReader(source, {} as never);
    const round = async (late: string, names = "abc") => {
      read.mockResolvedValue([...names].map((name) => tableOf(name)));
      copy.mockImplementation(async (file) =>
        late.includes(file[0]!) ? Promise.reject(new TimeIsUp()) : ({} as never),
      );
      return (await reader.copyTo({} as never))
        .map(({ isCurrent, table }) => table.name + (isCurrent ? "" : "!"))
        .join("");
    };
    expect([await round("bc"), await round(""), await round("", "ab"), await round("")]).toEqual([
      "ab!c!",
      "cab",
      "ab",
      "abc",
    ]);
    expect(new Set(copy.mock.contexts).size).toBe(4);
    copy.mockRejectedValueOnce(new Error("broken"));
    await expect(round("")).rejects.toThrow("broken");
  }),
);

test(
  "a table whose files vanish is tried five times, as long as it has a newer state",
  withFakes(async ({ source }) => {
    let version = 0;
    vi.spyOn(LocalTables.prototype, "read").mockImplementation(async () => [
      tableOf("still"),
      tableOf("busy", version++),
    ]);
    const copy = vi.spyOn(TableCopier.prototype, "copy").mockRejectedValue(new FileMissing("file"));
    expect((await new WarehouseReader(source, {} as never).copyTo({} as never))[1]).toMatchObject({
      isCurrent: false,
      problem: { table: "busy", text: expect.stringContaining("them in /lake.") },
    });
    expect(copy.mock.calls.map(([file]) => file).join()).toBe("still0,busy0,busy2,busy3,busy4,busy5");
  }),
);
