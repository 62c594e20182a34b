import { Delivery } from "@blumfeld/catalog/delivery";
import { expect, test, vi } from "vitest";
import { linesOf } from "../inventory/test-support/steps.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { LocalTables, omission } from "./local-tables.ts";
import { TopicTarget } from "./topic-target.ts";
import { WarehouseCopy } from "./warehouse-copy.ts";
import { TimeIsUp, WarehouseReader } from "./warehouse-reader.ts";

const tableOf = (name: string) => ({
  name,
  location: `file:///${name}`,
  "metadata-location": `file:///${name}/metadata/2-a.metadata.json`,
});

test(
  "a comparison waits 15 s for a table of which the standby has an older state",
  withFakes(async ({ source, target, timed }) => {
    const read = vi.spyOn(LocalTables.prototype, "read");
    const locations = ["same/metadata/1-a", "same/metadata/2-a", "newer/metadata/3-a", "rival/metadata/2-b"].map(
      (file) => `file:///${file}.metadata.json`,
    );
    vi.spyOn(Delivery.prototype, "update").mockResolvedValue({
      locations: [...locations, "file:///none/9-a.parquet"],
    } as never);
    const compare = (...names: string[]) => {
      read.mockResolvedValue(names.map(tableOf));
      return timed(new WarehouseCopy(source, target).compare().then(linesOf));
    };
    const lacking = (name: string) => expect.stringMatching(`^warning lake: .* table ${name} are .*run backups`);
    expect([
      await compare(),
      await compare("same", "newer"),
      await compare("none"),
      await compare("none", "rival"),
    ]).toEqual([
      [[], 0],
      [["ok lake: The standby has the files of 2 lake tables."], 0],
      [[lacking("none")], 0],
      [[lacking("none"), lacking("rival")], 15_000],
    ]);
  }),
);

test(
  "sending ends when its time is up, and only files that no table can need are removed",
  withFakes(async ({ source, target, wait }) => {
    const put = vi.spyOn(TopicTarget.prototype, "put").mockImplementation(() => wait(5));
    vi.spyOn(TopicTarget.prototype, "writer").mockResolvedValue(null as never);
    const remove = vi.spyOn(Delivery.prototype, "remove").mockResolvedValue();
    vi.spyOn(Delivery.prototype, "locations", "get")
      .mockReturnValueOnce(["a/needed", "a/old", "failed/old"].map((file) => `file:///${file}`))
      .mockReturnValue([]);
    const problem = omission("failed", "why");
    vi.spyOn(WarehouseReader.prototype, "copyTo").mockImplementation(async (files) => {
      await wait(100);
      for (const _ of [1, 2]) await files.put({} as never);
      await expect(files.put({} as never)).rejects.toBeInstanceOf(TimeIsUp);
      return [
        { table: tableOf("a"), isCurrent: true, problem: null, copied: { locations: ["file:///a/needed"] } as never },
        { table: tableOf("failed"), isCurrent: false, problem, copied: null },
      ];
    });
    const copy = new WarehouseCopy(source, target);
    expect(await copy.sync(5)).toEqual([]);
    source.add("_catalog");
    await source.refresh();
    expect([await copy.sync(5), await copy.sync(5), put.mock.calls.length, remove.mock.calls]).toEqual([
      [problem],
      [problem],
      4,
      [[null, ["file:///a/old"]]],
    ]);
  }),
);
