// Passphrases as people save them, topics that cannot be chosen, and the folders above a backup.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createParentFolder, selectionOf } from "./flags.ts";
import { passphraseOf } from "./passphrase.ts";

function fromFile(content: string | Buffer): string | null {
  const folder = mkdtempSync(join(tmpdir(), "passphrase-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "file"), content);
  return passphraseOf({ BLUM_BACKUP_PASSPHRASE: "another" }, join(folder, "file"));
}

test("a passphrase is the same however it was saved", () => {
  const words = "grüne\tWiese 7";
  const encoded = [Buffer.from(`\ufeff${words}\r\n`, "utf16le"), Buffer.from(words, "latin1")];
  for (const saved of [words, `${words}\n`, `\ufeff${words} \r\n\r\n`, `\n ${words}`, ...encoded])
    expect(fromFile(saved)).toBe(words);
  expect(passphraseOf({ BLUM_BACKUP_PASSPHRASE: `${words}\r` }, undefined)).toBe(words);
  expect(passphraseOf({}, undefined)).toBeNull();
  expect(fromFile("x".repeat(4096))).toHaveLength(4096);
});

test("what cannot be meant as a passphrase is refused", () => {
  expect(() => fromFile(" \n")).toThrow("file is empty");
  expect(() => fromFile("# the backup\nwords")).toThrow("more than one line");
  expect(() => fromFile(Buffer.from("words", "utf16le"))).toThrow("control characters");
  expect(() => fromFile("x".repeat(4097))).toThrow("more than 4096 bytes");
  expect(() => passphraseOf({}, tmpdir())).toThrow("cannot be read");
  expect(() => passphraseOf({ BLUM_BACKUP_PASSPHRASE: "" }, undefined)).toThrow("BLUM_BACKUP_PASSPHRASE is empty");
});

test("--topics refuses a name that would be left out", () => {
  for (const name of ["__mine", "__*", "_standby"])
    expect(() => selectionOf({ topics: [`orders,${name}`] })).toThrow(`--topics has ${name},`);
  expect(selectionOf({ topics: ["*,_*,a*b"], exclude: ["__mine"] })).toEqual({
    topics: ["*", "_*", "a*b"],
    excluded: ["__mine"],
  });
});

test("the missing folders above a backup are created, with one warning", () => {
  const folder = mkdtempSync(join(tmpdir(), "backups-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const error = vi.fn();
  const month = join(folder, "year", "month");
  for (const place of [join(month, "1"), join(month, "2"), "s3://bucket/a/b"]) createParentFolder({ error }, place);
  expect([readdirSync(month), error.mock.calls]).toEqual([[], [[expect.stringContaining("not mounted")]]]);
});
