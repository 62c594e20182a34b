// A folder for the files and servers of one test file.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";

/** Call this first: the last hooks run in reverse order, so the folder is removed after its users have ended. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-delivery-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  return folder;
}
