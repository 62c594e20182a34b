// Reads a CSV or JSON Lines file as people save it. It must give the rows of the clean file, wherever a chunk ends.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkChunkEnds, checkRows } from "@blumfeld/sql/connectors/files/test-support/saved-files.ts";
import type { SeedOutcome } from "../seeded/checks.ts";

export async function runFilesSeed(seed: number): Promise<SeedOutcome> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-files-"));
  try {
    await checkRows(folder, seed);
    checkChunkEnds(seed);
    return { failure: null };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
