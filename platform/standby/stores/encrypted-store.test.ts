// The encrypted format against WebCrypto, and what it refuses.
import { randomBytes, scryptSync, subtle } from "node:crypto";
import { crc32c } from "@blumfeld/core/model";
import { MemoryDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { verifyBackup } from "../backup/index.ts";
import { batchOf, endsOf, WrittenBackup, withFlippedBit } from "../test-support/written-backup.ts";
import { DamagedFile, EncryptedStore, FolderStore } from "./index.ts";

function newPlace() {
  const plain = new FolderStore(new MemoryDisk(), "/backup");
  const open = (passphrase = "caf\u00e9 noir") => new EncryptedStore(plain, passphrase, systemRandom, 1);
  const replace = async (name: string, bytes: Buffer): Promise<void> => {
    await plain.remove(name);
    await plain.create(name, [bytes]);
  };
  return { plain, open, replace, store: open() };
}

test.each([0, 1, 65_535, 65_536, 65_537, 131_072, 200_000])("%i bytes come back, whole and in part", async (size) => {
  const { open, store } = newPlace();
  const bytes = randomBytes(size);
  expect(await store.create("a/file", [bytes.subarray(0, 7), bytes.subarray(7)])).toBe(true);
  expect(await store.create("a/file", [bytes])).toBe(false);
  for (const bytesMax of [undefined, 1, 65_536, 65_537, 300_000])
    expect((await open("cafe\u0301\u00a0noir").read("a/file", bytesMax))?.equals(bytes.subarray(0, bytesMax))).toBe(
      true,
    );
  expect([...(await store.sizes("a"))]).toEqual([["file", size]]);
});

test("the documented construction decrypts a file, and a header needs only its first segment", async () => {
  const { plain, store } = newPlace();
  await store.create("a/file", [Buffer.alloc(65_536), Buffer.from("the end")]);
  const stored = new Uint8Array((await plain.read("a/file"))!);
  const derived = new Uint8Array(scryptSync("caf\u00e9 noir", stored.subarray(9, 25), 48, { N: 2, r: 8, p: 1 }));
  expect(stored.subarray(25, 41)).toEqual(derived.subarray(32));
  const secret = await subtle.importKey("raw", derived.subarray(0, 32), "HKDF", false, ["deriveKey"]);
  const hkdf = { name: "HKDF", hash: "SHA-256", salt: stored.subarray(0, 65), info: Buffer.from("a/file") };
  const key = await subtle.deriveKey(hkdf, secret, { name: "AES-GCM", length: 256 }, false, ["decrypt"]);
  const iv = Buffer.from("000000000000000000000001", "hex");
  expect(Buffer.from(await subtle.decrypt({ name: "AES-GCM", iv }, key, stored.subarray(65_617))).toString()).toBe(
    "the end",
  );
  const read = vi.spyOn(plain, "read");
  await store.read("a/file", 100);
  expect(read.mock.calls).toEqual([["a/file", 65_617, undefined]]);
});

test("every changed, missing or added byte is damage, and not a wrong passphrase", async () => {
  const { plain, replace, store } = newPlace();
  await store.create("a/file", [Buffer.from("secret")]);
  const stored = (await plain.read("a/file"))!;
  const withCost = (cost: number): Buffer => {
    const copy = Buffer.from(stored).fill(cost, 8, 9);
    copy.writeUInt32BE(crc32c(copy.subarray(0, 61)), 61);
    return copy;
  };
  const changes = [...stored.keys()].flatMap((at) => [withFlippedBit(stored, at), stored.subarray(0, at)]);
  for (const changed of [...changes, Buffer.concat([stored, Buffer.of(0)]), withCost(0), withCost(18)]) {
    await replace("a/file", changed);
    await expect(store.read("a/file")).rejects.toThrow(DamagedFile);
  }
});

test("a file is bound to its name, its length, the order of its segments and its backup", async () => {
  const { open, plain, replace, store } = newPlace();
  await store.create("a/file", [Buffer.alloc(131_072)]);
  const stored = (await plain.read("a/file"))!;
  await replace("a/renamed", stored);
  await expect(store.read("a/renamed")).rejects.toThrow("fails its authentication");
  const swapped = Buffer.concat([stored.subarray(0, 65), stored.subarray(65_617), stored.subarray(65, 65_617)]);
  for (const changed of [swapped, stored.subarray(0, 65_617)]) {
    await replace("a/file", changed);
    await expect(store.read("a/file")).rejects.toThrow("fails its authentication");
  }
  await open().create("a/foreign", [Buffer.of(1)]);
  await expect(store.read("a/foreign")).rejects.toThrow("not from the same backup");
});

test("a later process continues with the stored key, and gives each file another salt", async () => {
  const { open, plain, store } = newPlace();
  await store.create("a/1", [Buffer.of(1)]);
  const later = open();
  await later.read("a/1");
  await later.create("b/2", [Buffer.of(1)]);
  const [first, second] = await Promise.all([plain.read("a/1"), plain.read("b/2")]);
  expect(first?.subarray(0, 41)).toEqual(second?.subarray(0, 41));
  expect(first?.subarray(41, 57)).not.toEqual(second?.subarray(41, 57));
});

test("marks take no space, and locks and removals reach the inner store", async () => {
  const { plain, store } = newPlace();
  await store.prepareWriting();
  await store.create("a/mark", []);
  expect([await plain.sizes("a"), await store.sizes("a")]).toEqual(Array(2).fill(new Map([["mark", 0]])));
  await store.remove("a/mark");
  expect(await store.read("a/mark")).toBeNull();
  store.close();
  await plain.prepareWriting();
  await expect(store.prepareWriting()).rejects.toThrow("another backup is writing");
});

test("a wrong, missing or needless passphrase is refused, also if losses are accepted", async () => {
  const { open, plain, store } = newPlace();
  const backup = new WrittenBackup("delete", store);
  await backup.add(1_000, [[batchOf(0, 900)]]);
  expect(endsOf(await backup.plan())).toEqual([1, 0]);
  const other = newPlace();
  await new WrittenBackup("delete", other.plain).add(1_000);
  for (const [refused, text] of [
    [open("cafe"), "the passphrase is wrong"],
    [plain, "no passphrase was given"],
    [other.store, "is not encrypted"],
  ] as const) {
    await expect(verifyBackup(refused)).rejects.toThrow(text);
    await expect(new WrittenBackup("delete", refused).plan(null, { acceptsLoss: true })).rejects.toThrow(text);
  }
});
