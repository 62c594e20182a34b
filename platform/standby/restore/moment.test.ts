import { expect, test } from "vitest";
import { type FileHeader, failAtDamage } from "../backup/index.ts";
import { WrittenBackup } from "../test-support/written-backup.ts";
import { chooseMoment } from "./moment.ts";

/** Chooses among generations with these files. File 3 of generation 2 has the time 203. */
async function choice(topics: string[], ...generations: Partial<FileHeader>[][]) {
  const { store } = new WrittenBackup();
  for (const [index, files] of generations.entries()) {
    const backup = new WrittenBackup("delete", store);
    backup.generation = index + 1;
    for (const [sequence, fields] of files.entries()) await backup.add(100 * backup.generation + sequence, [], fields);
  }
  const remarks: string[] = [];
  const { atMs } = await chooseMoment(store, { topics, atMs: null, acceptsLoss: false }, remarks, failAtDamage);
  return { atMs, remarks };
}

const fileWith = (number: number, name: string, goneMs: number | null = null) => ({
  topics: [{ ...new WrittenBackup().topic, number, name, goneMs }],
});

test("a generation that is still catching up is passed over, and a missing mark is mentioned", async () => {
  expect(await choice([], [{ sourceAddresses: [] }], [{ firstCheckpointMs: null }])).toEqual({
    atMs: 100,
    remarks: [expect.stringContaining("The mark in /backup/newest is missing")],
  });
});

test("topics that exist are restored at the end, with a hint at a deleted namesake", async () => {
  const latest = [fileWith(0, "a"), fileWith(0, "a", 201), fileWith(1, "a"), fileWith(2, "b")];
  expect(await choice(["a", "b"], [fileWith(0, "a")], latest)).toEqual({
    atMs: 203,
    remarks: [expect.stringMatching(/An earlier topic a .* --at 1970-01-01T00:00:00.200Z/)],
  });
});

test("each topic is judged by its newest generation, and the earliest end counts", async () => {
  const generations = [[fileWith(0, "a", 100), fileWith(1, "c")], [fileWith(0, "b")], [fileWith(0, "a")]];
  expect((await choice(["a", "b", "c"], ...generations)).atMs).toBe(101);
});
