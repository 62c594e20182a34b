import { expect, test, vi } from "vitest";
import { StoreFailure } from "../stores/index.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { lostEnd, MarkWriter, markRemarks, readMark } from "./newest-mark.ts";

test(
  "the mark replaces older ones, and warns once if it cannot",
  withFakes(async ({ logged, logger, store }) => {
    for (const name of ["000001-0000000000-1", "other"]) await store.create(`newest/${name}`, []);
    const writer = new MarkWriter(store, logger);
    const move = (atMs: number) => writer.moveTo({ generation: 2, sequence: 3, atMs });
    for (const atMs of [4, 5, 5.5]) await move(atMs);
    expect(await store.files("newest")).toEqual(["000002-0000000003-5", "other"]);
    const remove = vi.spyOn(store, "remove").mockRejectedValue(new StoreFailure("it", new Error("denied")));
    for (const atMs of [6, 7]) await move(atMs);
    const mark = await readMark(store);
    expect([mark, logged]).toEqual([
      { generation: 2, sequence: 3, atMs: 7 },
      [expect.stringMatching(/in \/backup\/newest: .*denied/)],
    ]);
    remove.mockRejectedValue(new Error("broken"));
    await expect(move(8)).rejects.toThrow("broken");
    const lossAt = (generation: number, lastSequence: number) =>
      lostEnd(store, mark, { generation, lastSequence })?.message;
    expect([lossAt(3, 0), lossAt(2, 3), lossAt(2, 2), lossAt(1, 9)]).toEqual([
      undefined,
      undefined,
      expect.stringContaining("00.007Z"),
      expect.stringContaining("000002/0000000003.backup"),
    ]);
    const header = { atMs: 9, sourceAddresses: [], firstCheckpointMs: 1 };
    expect(
      [{}, { sourceAddresses: undefined }, { firstCheckpointMs: null }].map((more) =>
        markRemarks(store, null, { ...header, ...more } as never),
      ),
    ).toEqual([[expect.stringMatching(/\/backup\/newest .*00.009Z/)], [], []]);
  }),
);
