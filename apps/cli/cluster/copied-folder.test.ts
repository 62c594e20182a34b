// Tells a copy of a data directory from one that was moved.

import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CliIo } from "@blumfeld/terminal/io";
import { isWine } from "@blumfeld/testing/support/wine.ts";
import { expect, onTestFinished, test } from "vitest";
import type { Surroundings } from "../services/surroundings.ts";
import { originalOf, rehearseIfCopied } from "./copied-folder.ts";

function started() {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-copied-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const first = join(root, "first");
  mkdirSync(first);
  writeFileSync(join(first, "cluster-path"), `id\n${first}`);
  return { first, second: join(root, "second") };
}

test("a copy names its original, as long as that has the same cluster", () => {
  const { first, second } = started();
  cpSync(first, second, { recursive: true });
  expect([originalOf(first, "id"), originalOf(second, "id"), originalOf(second, "other")]).toEqual([null, first, null]);
  writeFileSync(join(first, "cluster-path"), `other\n${first}`);
  expect(originalOf(second, "id")).toBeNull();
});

test("a folder that was moved is no copy, also with a link at its former path", ({ skip }) => {
  const { first, second } = started();
  renameSync(first, second);
  expect(originalOf(second, "id")).toBeNull();
  skip(isWine);
  symlinkSync(second, first, "junction");
  expect(originalOf(second, "id")).toBeNull();
});

test("a copy that lacks the login to become a rehearsal starts no service, and stays a copy", async () => {
  const { first, second } = started();
  cpSync(first, second, { recursive: true });
  const errors: string[] = [];
  const io = { env: {}, error: (text: string) => errors.push(text) } as unknown as CliIo;
  const copy = {
    clusterId: "id",
    dataDirectory: second,
    bootstrap: "127.0.0.1:1",
    secureDirectory: join(second, "none"),
  };
  const start = (hasServices: boolean) => rehearseIfCopied(io, copy as Surroundings, { brokerCount: 1, hasServices });
  await expect(start(true)).rejects.toThrow(/could not be made a rehearsal.*none/);
  await start(false);
  expect(errors).toEqual([expect.stringContaining("blum standby role rehearsal")]);
  expect(originalOf(second, "id")).toBe(first);
});
