import { sleep } from "@blumfeld/core/base";
import { expect, test, vi } from "vitest";
import { stateTopic } from "../base/index.ts";
import { problemLines } from "../inventory/test-support/steps.ts";
import { StoreFailure } from "../stores/index.ts";
import { type Fakes, outage, refusal, startMs, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { serveKeys } from "../test-support/fake-services.ts";
import { WrittenBackup } from "../test-support/written-backup.ts";
import { Backup, type BackupOptions } from "./backup.ts";
import { fileName, readHeader } from "./backup-file.ts";
import { listGenerations } from "./contents.ts";
import { MarkWriter, readMark } from "./newest-mark.ts";
import { removeGeneration } from "./removal.ts";

const open = ({ logger, source, store }: Fakes, more: Partial<BackupOptions> = {}) =>
  Backup.open({
    source: source.options,
    store,
    logger,
    intervalMs: 1_000,
    retentionMs: Number.POSITIVE_INFINITY,
    ...more,
  });

async function once(fakes: Fakes, more: Partial<BackupOptions> = {}): Promise<Backup> {
  const backup = await open(fakes, more);
  await backup.runOnce();
  return backup;
}

/** Each generation with its number of files. */
const filesIn = async ({ store }: Fakes) =>
  (await listGenerations(store)).map(({ generation, lastSequence }) => `${generation}:${lastSequence + 1}`).join(" ");
const noSpace = new StoreFailure("/backup", new Error("no space"));

test(
  "a running backup reports at half its interval, logs each thing once, and settles at its end",
  withFakes(async (fakes) => {
    const { logged, parts, source, store, target, timed, wait } = fakes;
    source.write("a");
    source.add("skipped");
    const backup = await open(fakes, { selection: { topics: ["a", "typo"], excluded: [] } });
    const { state } = await parts(target, source);
    const reported = async () => (await state.read()).tables.backup.get("/backup");
    expect([backup.checkpointMs, backup.omissions, backup.status.oldestMs]).toEqual([null, [], null]);
    const running = backup.run();
    await wait(10);
    source.write("a", 2).start = 2;
    await wait(2_500);
    expect(await reported()).toMatchInlineSnapshot(`
  {
    "behindCount": 0,
    "checkpointDurationMs": 0,
    "completeMs": 36002000,
    "intervalMs": 1000,
    "isStopped": false,
    "oldestMs": 36000000,
    "problems": [
      {
        "kind": "doubtful",
        "repair": "check --topics, and the user's permission to describe the topics",
        "subject": "unmatched",
        "text": "No topic that this user may see in the source matches typo.",
      },
    ],
    "topicCount": 1,
    "updatedMs": 36002500,
  }
`);
    expect([backup.notices, backup.checkpointMs, backup.copiedBytes]).toMatchObject([
      [{ subject: "gap:a-0" }],
      startMs + 1_000,
      138,
    ]);
    await state.withdraw("/backup", () => true);
    source.transact("a");
    backup.stop();
    expect([await timed(running), await filesIn(fakes), source.closedCount, backup.notices]).toEqual([
      [undefined, 0],
      "1:4",
      1,
      [],
    ]);
    expect([await reported(), await readMark(store)]).toMatchObject([
      { isStopped: true },
      { sequence: 3, atMs: startMs + 2_510 },
    ]);
    expect((await once(fakes)).notices).toEqual([]);
    expect(logged).toMatchInlineSnapshot(`
  [
    "No topic that this user may see in the source matches typo.",
    "These topics are not in the backup, so work that needs them cannot continue after a restore: skipped.",
    "The source has deleted the offsets 1 to 1 of a-0 before they were copied.",
  ]
`);
  }),
);

test(
  "a failure is tried again twice a second, and is a problem after 30 s",
  withFakes(async (fakes) => {
    const { leap, logged, source, wait } = fakes;
    source.write("a");
    const backup = await open(fakes);
    source.faults.connect = refusal;
    const running = backup.run();
    await wait(600);
    leap(29_399);
    expect(backup.status.problems).toEqual([]);
    leap(1);
    expect([...problemLines(backup.status.problems), ...logged]).toMatchInlineSnapshot(`
  [
    "missing failing: The backup fails: east: no (TOPIC_AUTHORIZATION_FAILED)",
    "the backup tries again: east: no (TOPIC_AUTHORIZATION_FAILED)",
  ]
`);
    source.faults = {};
    await wait(401);
    expect(backup.status).toMatchObject({ problems: [], checkpointDurationMs: 30_400 });
    await wait(1_000);
    expect(backup.status.checkpointDurationMs).toBe(0);
    source.faults.connect = outage;
    await wait(1_000);
    source.faults = {};
    source.write("a");
    backup.stop();
    await running;
    expect(await filesIn(fakes)).toBe("1:1");
  }),
);

test(
  "a single run ends at a refusal at once, and after an outage only when it makes no progress",
  withFakes(async (fakes) => {
    const { leap, source, store, timed } = fakes;
    source.write("a");
    const refused = await open(fakes);
    source.faults.connect = refusal;
    expect([await timed(refused.runOnce()), source.closedCount]).toEqual([[expect.stringContaining(refusal), 0], 1]);
    source.faults = { "fetch a": outage };
    source.timers.after(700, () => source.write("b"));
    expect(await timed((await open(fakes)).runOnce(() => leap(10_000)))).toMatchInlineSnapshot(`
  [
    "the backup is not complete. Copying fails for a-0. a-0: the request did not finish within its time limit (REQUEST_TIMED_OUT)",
    62000,
  ]
`);
    expect(await readMark(store)).toBeNull();
    source.faults = {};
    const late = await open(fakes, { beginsGeneration: true });
    source.faults.connect = outage;
    source.healAfter(1);
    expect([await timed(late.runOnce()), await filesIn(fakes), source.tables.size]).toEqual([
      [undefined, 500],
      "1:4",
      0,
    ]);
  }),
);

test(
  "a backup does without its status where it may not store one",
  withFakes(async (fakes) => {
    const { logged, source } = fakes;
    const isReported = async (faults: typeof source.faults) => {
      source.faults = faults;
      source.tables.clear();
      source.healAfter(700);
      const backup = await open(fakes);
      source.timers.after(800, () => backup.stop());
      await backup.run();
      return source.tables.has(stateTopic);
    };
    expect([
      await isReported({ write: outage }),
      await isReported({ write: refusal }),
      await isReported({ "describe 0": refusal }),
    ]).toEqual([true, false, false]);
    expect(logged).toMatchInlineSnapshot(`
  [
    "the backup cannot report its status to the cluster: east: no (REQUEST_TIMED_OUT)",
    "this user may not write the topic _standby, so the console and the doctor do not show this backup",
  ]
`);
    source.add(stateTopic);
    expect(await isReported({ "describe 0": refusal })).toBe(true);
    await expect(isReported({ "describe 0": outage })).rejects.toThrow(outage);
    delete source.settings["blumfeld.producer.id.min"];
    expect([await isReported({}), source.closedCount]).toEqual([false, 6]);
  }),
);

test(
  "a generation is replaced at the age of the retention, and removed when its successor is that old",
  withFakes(async (fakes) => {
    const { source, wait } = fakes;
    source.write("a");
    const backup = await open(fakes, { retentionMs: 2_000 });
    void backup.run();
    const seen: string[] = [];
    for (let second = 1; second <= 8; second++) {
      await wait(1_001);
      seen.push(`${await filesIn(fakes)} since ${backup.status.oldestMs! - startMs}, ${backup.copiedBytes} bytes`);
    }
    expect(seen).toMatchInlineSnapshot(`
  [
    "1:1 since 0, 69 bytes",
    "1:1 since 0, 69 bytes",
    "1:1 since 0, 69 bytes",
    "1:1 2:1 since 0, 138 bytes",
    "1:1 2:1 since 0, 138 bytes",
    "1:1 2:1 since 0, 138 bytes",
    "2:1 since 4000, 138 bytes",
    "2:1 3:1 since 4000, 207 bytes",
  ]
`);
  }),
);

test(
  "removed files are found within 5 s, and damage leads to a new full copy",
  withFakes(async (fakes) => {
    const { leap, logged, source, store, wait } = fakes;
    source.write("a");
    await once(fakes);
    leap(10);
    const backup = await open(fakes, { beginsGeneration: true });
    const running = backup.run();
    await wait(1);
    expect(backup.status.oldestMs).toBe(startMs);
    await removeGeneration(store, 1);
    await wait(4_000);
    expect(backup.status.oldestMs).toBe(startMs);
    await wait(1_000);
    expect(backup.status.oldestMs).toBe(startMs + 10);
    await removeGeneration(store, 2);
    leap(5_000);
    await wait(1_500);
    expect([await filesIn(fakes), backup.copiedBytes, backup.status.oldestMs]).toEqual(["3:1", 138, startMs + 11_510]);
    backup.stop();
    await running;
    expect(problemLines(backup.notices)).toMatchInlineSnapshot(`
  [
    "missing files:2: Files of generation 2 were removed from /backup, so its moments cannot be restored. The backup copies the cluster again. [find out what removes them, such as a rule of the bucket]",
  ]
`);
    for (const _ of [1, 2, 3]) await once(fakes);
    for (const sequence of [1, 3]) await store.remove(fileName({ generation: 3, sequence }));
    await store.create("000005/expired", []);
    await once(fakes);
    expect([await filesIn(fakes), await store.files("000005"), logged.slice(1)]).toMatchInlineSnapshot(`
  [
    "3:3 6:1",
    [],
    [
      "the file /backup/000003/0000000003.backup is missing: the backup had reached 1970-01-01T10:00:11.511Z, but its newest files are gone. The backup copies again what the source still has",
      "the file /backup/000003/0000000001.backup is missing, so the backup begins with a new full copy",
    ],
  ]
`);
  }),
);

test(
  "a failing store stops a single run and a stopped backup, but no running one",
  withFakes(async (fakes) => {
    const { leap, logged, source, store, timed } = fakes;
    source.write("a");
    await expect(open(fakes, { secretsKeyFile: "missing.key" })).rejects.toThrow("only into an encrypted");
    await expect(
      open(fakes, { secretsKeyFile: "missing.key", store: { isEncrypted: true, close() {} } as never }),
    ).rejects.toThrow("missing.key is missing");
    const prepare = vi.spyOn(store, "prepareWriting").mockRejectedValueOnce(new Error("locked"));
    await expect(open(fakes)).rejects.toThrow("locked");
    prepare.mockRejectedValueOnce(noSpace).mockRejectedValueOnce(noSpace);
    await expect(open(fakes)).rejects.toBe(noSpace);
    const create = vi.spyOn(store, "create").mockRejectedValueOnce(noSpace);
    await expect(once(fakes)).rejects.toBe(noSpace);
    const move = vi.spyOn(MarkWriter.prototype, "moveTo").mockRejectedValueOnce(noSpace);
    await once(fakes, { beginsGeneration: true });
    expect(logged).toHaveLength(2);
    move.mockRejectedValueOnce(new Error("broken"));
    await expect(once(fakes, { beginsGeneration: true })).rejects.toThrow("broken");
    leap(10);
    vi.spyOn(store, "remove").mockRejectedValueOnce(new Error("broken"));
    await expect(once(fakes, { retentionMs: 1 })).rejects.toThrow("broken");
    await store.remove("000001/expired");
    vi.mocked(store.remove).mockRejectedValueOnce(noSpace);
    const backup = await open(fakes, { retentionMs: 1 });
    await fakes.wait(1);
    expect(logged).toHaveLength(3);
    create.mockRejectedValue(noSpace);
    source.timers.after(1_500, () => backup.stop());
    expect(await timed(backup.run())).toEqual([noSpace.message, 2_000]);
  }),
);

const headerOf = ({ store }: Fakes, generation: number, sequence: number) =>
  readHeader(store, { generation, sequence });

test(
  "a running backup continues a single run, records its interval, and moves the mark while it is idle",
  withFakes(async (fakes) => {
    const { source, store, wait } = fakes;
    source.write("a");
    await once(fakes);
    const backup = await open(fakes);
    void backup.run();
    await wait(1_001);
    const bytesBefore = (await store.read(fileName({ generation: 1, sequence: 0 })))?.length;
    expect([await headerOf(fakes, 1, 0), await headerOf(fakes, 1, 1)]).toMatchObject([
      { intervalMs: null },
      { intervalMs: 1_000, bytesBefore },
    ]);
    expect([await readMark(store), backup.status]).toMatchObject([
      { sequence: 1, atMs: startMs + 1_000 },
      { isStopped: false },
    ]);
  }),
);

test(
  "a single run takes a second round only if the first is not enough for a restore, and never a third",
  withFakes(async (fakes) => {
    const { source } = fakes;
    const roundCount = async (afterRound: () => void) => {
      const onProgress = vi.fn(afterRound);
      await (await open(fakes)).runOnce(onProgress);
      return onProgress.mock.calls.length;
    };
    expect(await roundCount(() => {})).toBe(1);
    source.transact("a");
    expect(await roundCount(() => source.transact("a"))).toBe(2);
  }),
);

test(
  "a single run shows the loss that it has found, and a later one does not",
  withFakes(async (fakes) => {
    fakes.source.write("a");
    await once(fakes);
    fakes.source.write("a", 2).start = 2;
    expect([(await once(fakes)).notices, (await once(fakes)).notices]).toMatchObject([[{ subject: "gap:a-0" }], []]);
  }),
);

test.each([true, false])("keys are saved only in an encrypted store (encrypted: %s)", (isEncrypted) =>
  withFakes(async (fakes) => {
    serveKeys(fakes.source, { "ca.pem": "ca" });
    Object.assign(fakes.store, { isEncrypted });
    await once(fakes);
    expect((await headerOf(fakes, 1, 0)).inventory?.state.files).toEqual(isEncrypted ? { "ca.pem": "ca" } : {});
  })(),
);

test(
  "only a successor may use another cluster's place, and it begins its own generation",
  withFakes(async (fakes) => {
    const former = new WrittenBackup("delete", fakes.store);
    former.topic = { ...former.topic, topicId: wholeId as never };
    await former.add(1);
    await expect(open(fakes)).rejects.toThrow("has the backup of the cluster shop");
    fakes.source.add("orders").ancestors = `${wholeId}:0`;
    await once(fakes);
    expect(await filesIn(fakes)).toBe("1:1 2:1");
  }),
);

test(
  "a backup stops when another cluster has begun the next generation",
  withFakes(async (fakes) => {
    const backup = await open(fakes);
    await Object.assign(new WrittenBackup("delete", fakes.store), { generation: 2 }).add(1);
    await expect(backup.run()).rejects.toThrow("the cluster shop has continued");
  }),
);

test(
  "the current generation is written until its successor can be restored, also after a restart",
  withFakes(async (fakes) => {
    const { source, wait } = fakes;
    source.write("a");
    await once(fakes);
    source.faults.fetch = outage;
    for (const beginsGeneration of [true, false]) {
      const backup = await open(fakes, { beginsGeneration });
      const running = backup.run();
      await wait(1);
      expect(backup.checkpointMs).toBe(startMs);
      backup.stop();
      await running;
    }
  }),
);

test(
  "a damaged successor is replaced by a new one",
  withFakes(async (fakes) => {
    await once(fakes);
    await fakes.store.create(fileName({ generation: 2, sequence: 0 }), [Buffer.from("damaged")]);
    await once(fakes);
    expect(await filesIn(fakes)).toBe("1:2 2:1 3:1");
  }),
);

test(
  "checkpoints go on during a deletion, which a stop interrupts and the next start finishes",
  withFakes(async (fakes) => {
    const { leap, source, store, wait } = fakes;
    source.write("a");
    await once(fakes);
    for (let at = 0; at < 320; at++) await store.create(`000001/${at}.lake`, []);
    await once(fakes, { beginsGeneration: true });
    leap(60_000);
    const remove = store.remove.bind(store);
    const slow = vi.spyOn(store, "remove").mockImplementation(async (name) => {
      if (name.startsWith("000001/")) await sleep(source.timers, 1_000);
      return remove(name);
    });
    const backup = await open(fakes, { retentionMs: 30_000 });
    const running = backup.run();
    for (const _ of [1, 2, 3]) {
      source.write("a");
      await wait(1_001);
      expect(source.clock.wallMs() - backup.checkpointMs!).toBeLessThan(1_000);
    }
    backup.stop();
    await wait(1_000);
    await running;
    const left = await store.files("000001");
    expect([left.length, left.includes("expired"), await filesIn(fakes)]).toEqual([
      322 - 4 * 32,
      true,
      expect.stringMatching(/^2:\d 3:\d$/),
    ]);
    slow.mockRestore();
    await once(fakes);
    expect(await store.files("000001")).toEqual([]);
  }),
);
