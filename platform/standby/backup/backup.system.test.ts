// A backup of a simulated cluster: its files, generations and status, also when the store fails.
import { Producer } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import { StateWriter } from "../state/index.ts";
import { type BackupStore, StoreFailure } from "../stores/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import {
  checkpointTimes,
  contentsAt,
  failAtDamage,
  fileName,
  listGenerations,
  planRemoval,
  removeExpired,
  removeGeneration,
  signInBackup,
  verifyBackup,
} from "./index.ts";

const generationsOf = async ({ store }: Lab) => (await listGenerations(store)).map(({ generation }) => generation);
const noSpace = () => Promise.reject(new StoreFailure("the bucket", new Error("no space")));

async function latest({ store }: Lab) {
  const { generation, lastSequence } = (await listGenerations(store)).at(-1)!;
  const contents = await contentsAt(store, generation, lastSequence, failAtDamage);
  return { contents, header: contents.header! };
}

/** Takes no file, not even an empty one, while the generation exists. */
function fullWith({ sites, store }: Lab, generation: number): BackupStore {
  const isFull = () => sites.files.has(fileName({ generation, sequence: 0 }));
  return { ...store, create: (name, pieces) => (isFull() ? noSpace() : store.create(name, pieces)) };
}

test("single runs continue each other, and record what has changed", () =>
  inLab(async (lab) => {
    const { admin } = lab.source;
    await lab.produce("orders", ["a", "b"]);
    await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 1 }]);
    await lab.backUpOnce();
    const first = await latest(lab);
    expect(first.header).toMatchObject({
      sequence: 0,
      isFull: true,
      intervalMs: null,
      sourceAddresses: [lab.source.address],
      groups: [{ id: "billing" }],
    });
    await lab.backUpOnce();
    const second = await latest(lab);
    expect(second.header).toMatchObject({
      sequence: 1,
      topics: [],
      partitions: [],
      groups: [],
      acls: null,
      chunks: [],
    });
    await admin.deleteTopic("orders");
    await lab.produce("orders", ["c"]);
    await lab.backUpOnce();
    const { contents, header } = await latest(lab);
    expect([...contents.topics.values()]).toMatchObject([
      { number: 0, goneMs: expect.any(Number) },
      { number: 1, goneMs: null },
    ]);
    expect(contents.groups.size).toBe(0);
    expect(header.bytesBefore).toBe(sum([first, second], (one) => lab.sites.files.get(fileName(one.header))!.length));
    expect(await checkpointTimes(lab.store, { generation: 1, lastSequence: 2 }, 2)).toEqual([
      second.header.atMs,
      header.atMs,
    ]);
    expect(await verifyBackup(lab.store)).toMatchObject([
      { fileCount: 3, recordCount: 3, damageCount: 0, intactUntilMs: header.atMs, remarks: [] },
    ]);
    await expect(lab.openBackup({ source: lab.target.options })).rejects.toThrow("has the backup of the cluster");

    await lab.produce("orders", ["d", "e"]);
    await admin.deleteRecords([{ topic: "orders", partition: 0, beforeOffset: 2 }]);
    for (const notices of [[{ subject: "gap:orders-0" }], []]) {
      const backup = await lab.openBackup();
      await backup.runOnce();
      expect(backup.notices).toMatchObject(notices);
    }
    const one = await lab.openBackup();
    const other = await lab.openBackup();
    await one.runOnce();
    await expect(other.runOnce()).rejects.toThrow("another backup is writing");
  }));

test("the headers know where an open transaction began, also after a restart", () =>
  inLab(async (lab) => {
    await lab.produce("orders", ["a"]);
    await lab.produce("gone", ["a"]);
    await lab.backUpOnce();
    const producer = new Producer({ ...lab.source.options, transactionalId: "shop" });
    await producer.initTransactions();
    const transaction = producer.beginTransaction();
    for (const topic of ["orders", "gone"]) await transaction.send({ topic, partition: 0, value: "b" });
    await lab.backUpOnce();
    await lab.source.admin.deleteTopic("gone");
    await lab.backUpOnce();
    expect((await latest(lab)).header.openTransactions).toEqual([[expect.any(Number), 0, expect.any(Number), 1]]);
    await transaction.commit();
    await lab.sites.sleep(500);
    await lab.backUpOnce();
    expect((await latest(lab)).header.openTransactions).toEqual([]);
    await lab.restore();
    expect(await lab.values("orders")).toEqual(["a", "b"]);
  }));

test("a place without its newest files does not pass for an older backup", () =>
  inLab(async (lab) => {
    const { files } = lab.sites;
    await lab.produce("orders", ["a"]);
    await lab.backUpOnce();
    const { atMs } = (await latest(lab)).header;
    await lab.backUpOnce();
    files.delete("000001/0000000001.backup");
    const gone = /0000000001.backup is missing: .* its newest files are gone/;
    for (const asked of [null, atMs + 1]) await expect(lab.plan({ atMs: asked })).rejects.toThrow(gone);
    expect(await verifyBackup(lab.store)).toMatchObject([
      { damageCount: 1, damages: [expect.stringMatching(gone)], intactUntilMs: atMs },
    ]);
    expect((await lab.plan({ atMs })).problems).toEqual([]);
    const warn = vi.fn();
    await lab.backUpOnce({ beginsGeneration: true, logger: Object.assign(Object.create(silentLogger), { warn }) });
    expect(warn.mock.calls).toEqual([[{}, expect.stringMatching(gone)]]);
    expect((await lab.plan()).generation).toBe(2);
    files.delete("000002/0000000000.backup");
    await expect(lab.plan()).rejects.toThrow("000002/0000000000.backup is missing");
    files.delete(`newest/${await lab.store.files("newest")}`);
    expect((await lab.plan()).remarks).toContainEqual(expect.stringContaining("may be missing too"));
    expect((await verifyBackup(lab.store))[0]?.remarks).toHaveLength(1);
  }));

test("the backup of an idle cluster shows that it runs, until it is stopped", () =>
  inLab(async (lab) => {
    const sign = async () => signInBackup(await lab.plan(), lab.store, lab.target);
    await lab.produce("orders", ["a"]);
    const backup = await lab.openBackup();
    const running = backup.run();
    await lab.sites.sleep(5_000);
    expect(await sign()).toContain("still being backed up");
    backup.stop();
    await running;
    expect([await sign(), (await lab.store.files("newest")).length]).toEqual([null, 1]);
  }));

test("a full place gets room from expiry, at the start and while a write waits", () =>
  inLab(async (lab) => {
    await lab.produce("orders", ["a"]);
    await lab.backUpOnce();
    await lab.backUpOnce({ beginsGeneration: true });
    const full = fullWith(lab, 1);
    await expect(lab.backUpOnce({ store: full })).rejects.toThrow("no space");
    await lab.sites.sleep(2_000);
    const prepareWriting = async () => void (await full.create("probe/probe", []));
    await lab.backUpOnce({ store: { ...full, prepareWriting }, retentionMs: 1_000 });
    expect(await generationsOf(lab)).toEqual([2, 3]);

    const backup = await lab.openBackup({ store: fullWith(lab, 2), retentionMs: 35_000, intervalMs: 5_000 });
    const running = backup.run();
    await lab.sites.sleep(25_000);
    expect(backup.status.problems).toEqual([]);
    await lab.sites.sleep(7_000);
    expect(backup.status.problems).toMatchObject([{ subject: "failing" }]);
    await lab.sites.sleep(10_000);
    expect([backup.status.problems, await generationsOf(lab)]).toEqual([[], [3, 4]]);
    backup.stop();
    await running;
  }));

test("a running backup reports its reach, copies again if its files go, and saves the last records", () =>
  inLab(async (lab) => {
    const { sites, store } = lab;
    await lab.produce("orders", ["a"]);
    await lab.backUpOnce();
    const first = (await latest(lab)).header;
    // It needs no permission to delete.
    const backup = await lab.openBackup({ beginsGeneration: true, store: { ...store, remove: noSpace } });
    const running = backup.run();
    await sites.sleep(3_000);
    expect(backup.status).toMatchObject({ oldestMs: first.atMs, topicCount: 1, behindCount: 0, isStopped: false });
    await expect(planRemoval(store, 2)).rejects.toThrow("is the newest");
    await expect(planRemoval(store, 3)).rejects.toThrow("has no generation 3");
    expect(await planRemoval(store, 1)).toMatchObject({ isUnfinished: false, newest: { generation: 1 } });
    await expect(removeGeneration({ ...store, remove: noSpace }, 1)).rejects.toThrow("no space");
    expect(await generationsOf(lab)).toEqual([2]);
    await removeExpired(store);
    expect(await store.files("000001")).toEqual([]);
    await sites.sleep(6_000);
    const { header } = await latest(lab);
    expect([backup.status.oldestMs, header.sequence, header.intervalMs]).toEqual([header.atMs, 0, 1_000]);
    sites.files.clear();
    await sites.sleep(8_000);
    expect(backup.notices).toMatchObject([{ subject: "files:2" }]);
    await lab.produce("orders", ["b"]);
    backup.stop();
    await running;
    expect((await new StateWriter(lab.source).read()).tables.backup.get(store.place)).toMatchObject({
      isStopped: true,
    });
    const [verified] = await verifyBackup(store);
    expect(verified).toMatchObject({ generation: 3, recordCount: 2, bytes: (backup.copiedBytes / 3) * 2 });
    sites.files.set("000003/0000000000.backup", Buffer.of(1));
    await lab.backUpOnce();
    expect(await verifyBackup(store)).toMatchObject([{ damageCount: 1, intactUntilMs: null }, { recordCount: 2 }]);
  }));
