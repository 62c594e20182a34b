import { expect, test } from "vitest";
import { type Chunk, encodeHeader, type FileHeader, failAtDamage } from "../backup/index.ts";
import type { BackupStore } from "../stores/index.ts";
import { readHistory } from "./history.ts";

/** A generation of 1,025 files, one a minute, whose headers are made when they are read. Null is a missing file. */
function historyOf(
  atMinute: number,
  fieldsOf: (sequence: number) => Partial<FileHeader> | null,
  lastSequence = 1_024,
  isChosen = true,
) {
  const read = async (name: string) => {
    const sequence = Number.parseInt(name.slice(7), 10);
    const fields = fieldsOf(sequence);
    const atMs = sequence * 60_000;
    const topics =
      sequence === 0
        ? [
            { name: "wanted", number: 0 },
            { name: "other", number: 1 },
          ]
        : [];
    const lists = { topics, partitions: [], notices: [], groups: [], chunks: [], steadyProducers: [] };
    return (
      fields &&
      encodeHeader({
        generation: 1,
        sequence,
        atMs,
        lastCheckpointMs: atMs,
        isCheckpoint: true,
        ...lists,
        ...fields,
      } as FileHeader)
    );
  };
  return readHistory(
    { read } as BackupStore,
    { generation: 1, lastSequence },
    { atMs: atMinute * 60_000, isChosen },
    (name) => name !== "other",
    failAtDamage,
  );
}

const chunkOf = (topic: number, hasTransactions = false): Chunk => [topic, 0, 1, 10, 0, hasTransactions];

test("a long history begins three checkpoints before what was open ten minutes earlier", async () => {
  const usual = (sequence: number) => ({
    openTransactions: [],
    isCheckpoint: sequence !== 8,
    chunks: [chunkOf(0), chunkOf(1)],
  });
  const { files, firstSequence } = await historyOf(20, usual);
  expect([firstSequence, files[0]?.bytes]).toEqual([6, 10]);
  expect([
    await historyOf(20, usual, 1_023),
    await historyOf(11, usual),
    await historyOf(20, () => ({ openTransactions: [[0, 0, 7, 5]] })),
  ]).toMatchObject([0, 0, 2].map((first) => ({ firstSequence: first })));
});

test("without lists of open transactions, the hour before and two later checkpoints must have none", async () => {
  const firstWith = async (special: Record<number, Partial<FileHeader>>) =>
    (
      await historyOf(80, (sequence) => ({
        atMs: sequence * 1_200_000,
        lastCheckpointMs: sequence * 1_200_000,
        ...special[sequence],
      }))
    ).firstSequence;
  const chunks = [chunkOf(0), chunkOf(0, true)];
  expect([
    await firstWith({ 7: { chunks }, 2: { chunks: [chunkOf(0)] } }),
    await firstWith({ 7: { chunks }, 5: { isCheckpoint: false } }),
    await firstWith({ 1: { steadyProducers: [7] } }),
  ]).toEqual([1, 0, 0]);
});

test("the history has the wanted topics' files up to two checkpoints after the moment, and later damage does not count", async () => {
  const special: Partial<FileHeader>[] = [
    { chunks: [chunkOf(1, true)] },
    { chunks: [chunkOf(0), chunkOf(1, true)], isCheckpoint: false },
    { topics: [{ name: "young", number: 2 } as never], chunks: [chunkOf(0), chunkOf(2, true)] },
  ];
  expect(await historyOf(2, (sequence) => special[sequence] ?? {}, 6)).toMatchObject({
    checkpointIndex: 1,
    checkpoints: [0, 2, 3, 4].map((sequence) => ({ sequence, atMs: sequence * 60_000 })),
    last: { sequence: 4 },
    files: [
      { sequence: 1, checkpointIndex: 1, bytes: 10, hasTransactions: false },
      { sequence: 2, checkpointIndex: 1, bytes: 20, hasTransactions: true },
    ],
  });
  const damaged = (sequence: number) => special[sequence] ?? null;
  expect([(await historyOf(2, damaged, 3)).last?.sequence, (await historyOf(-1, damaged, 3)).checkpointIndex]).toEqual([
    2, -1,
  ]);
  await expect(historyOf(3, damaged, 3)).rejects.toThrow("is missing");
  await expect(historyOf(2, damaged, 3, false)).rejects.toThrow("is missing");
});
