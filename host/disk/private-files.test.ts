// Tests what Windows' icacls is asked to do. The programs are mocked.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isWine } from "@blumfeld/testing/support/wine.ts";
import { afterAll, expect, test, vi } from "vitest";
import { makePrivateFolder, writePrivateFile } from "./private-files.ts";

vi.mock("node:child_process", () => ({ execFileSync: vi.fn(() => '"pc\\user","S-1-5-21-7"\r\n') }));
vi.mock("../system/file-rules.ts", () => ({ fileRulesOf: () => ({ hasModes: false }) }));

const root = mkdtempSync(join(tmpdir(), "blumfeld-private-"));
afterAll(() => rmSync(root, { recursive: true }));

test.skipIf(isWine)(
  "a folder and a file are each restricted once, to the user, the system and the administrators",
  () => {
    for (const text of ["a", "b"]) {
      makePrivateFolder(root);
      writePrivateFile(join(root, "key"), text);
    }
    const grants = (rights: string) => ["21-7", "18", "32-544"].map((end) => `*S-1-5-${end}:${rights}`);
    const calls = vi.mocked(execFileSync).mock.calls.filter(([file]) => file.endsWith("\\System32\\icacls.exe"));
    expect(calls.map(([, words]) => words)).toEqual([
      [root, "/inheritance:r", "/grant:r", ...grants("(OI)(CI)F")],
      [join(root, "key"), "/inheritance:r", "/grant:r", ...grants("F")],
    ]);
  },
);

test("a file is restricted while it is empty, and a failure is a warning with its path", () => {
  const path = join(root, "password");
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  vi.mocked(execFileSync).mockImplementationOnce(() => {
    throw new Error(`refused at ${readFileSync(path).length} bytes`);
  });
  writePrivateFile(path, "text");
  expect(warn).toHaveBeenCalledWith(expect.stringContaining(`${path}: refused at 0 bytes`));
  expect(readFileSync(path, "utf8")).toBe("text");
  warn.mockRestore();
});
