import { expect, test, vi } from "vitest";
import { StoreFailure } from "../stores/index.ts";
import { withFakes } from "../test-support/fake-cluster.ts";
import { WrittenBackup } from "../test-support/written-backup.ts";
import { planRemoval, removeExpired, removeGeneration } from "./removal.ts";

test(
  "a generation is removed from its end, with its mark last, also in a full place",
  withFakes(async ({ store }) => {
    for (const generation of [1, 2, 3]) {
      const backup = Object.assign(new WrittenBackup("delete", store), { generation });
      for (const atMs of [1, 2]) await backup.add(atMs, [], generation === 3 ? { firstCheckpointMs: null } : {});
    }
    expect([await planRemoval(store, 1), await planRemoval(store, 3)]).toMatchObject([
      { isUnfinished: false, newest: { atMs: 2 } },
      { isUnfinished: true },
    ]);
    await expect(planRemoval(store, 2)).rejects.toThrow("generation 2 is the newest");
    await expect(planRemoval(store, 4)).rejects.toMatchObject({ nextStep: "name one of these: 1, 2, 3" });
    for (const name of ["f.lake", "expired"]) await store.create(`000001/${name}`, []);
    const remove = vi.spyOn(store, "remove");
    vi.spyOn(store, "create")
      .mockRejectedValueOnce(new Error("broken"))
      .mockRejectedValueOnce(new StoreFailure("it", new Error("full")));
    await expect(removeExpired(store)).rejects.toThrow("broken");
    await removeExpired(store);
    expect(remove.mock.calls.flat()).toEqual(
      ["/0000000001.backup", "/0000000000.backup", "/f.lake", "/expired", ""].map((name) => `000001${name}`),
    );
    await removeGeneration(store, 2);
    expect((await planRemoval(store, 3)).isUnfinished).toBe(true);
  }),
);

test(
  "without room for the mark, one file is removed at a time",
  withFakes(async ({ store }) => {
    const backup = new WrittenBackup("delete", store);
    for (const atMs of [1, 2, 3]) await backup.add(atMs);
    vi.spyOn(store, "create").mockRejectedValue(new StoreFailure("it", new Error("full")));
    vi.spyOn(store, "remove").mockRejectedValueOnce(new Error("killed"));
    await expect(removeGeneration(store, 1)).rejects.toThrow("killed");
    expect(await store.files("000001")).toHaveLength(3);
  }),
);
