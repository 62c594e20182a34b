import fs from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { fileChunks } from "./file-chunks.ts";

test("a reader that stops early has closed the file", async () => {
  const emit = vi.spyOn(fs.ReadStream.prototype, "emit");
  onTestFinished(() => emit.mockRestore());
  const chunks = fileChunks(import.meta.filename, { start: 7, highWaterMark: 2 });
  expect(String((await chunks.next()).value)).toBe("fs");
  await chunks.return(undefined);
  expect(emit).toHaveBeenCalledWith("close");
});

test("a missing file is an error", async () => {
  await expect(fileChunks(`${import.meta.filename}.missing`).next()).rejects.toThrow("ENOENT");
});
