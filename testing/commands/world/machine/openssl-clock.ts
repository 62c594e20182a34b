// Puts OpenSSL on the world's clock, so that certificates begin and end by it. OpenSSL asks the C library's `time`,
// which a preloaded library replaces. Node's own clocks do not use that function.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requireProgram } from "../../compat/runner/debian.ts";
import { mustRun } from "../../compat/runner/process.ts";

const source = `
#include <stdio.h>
#include <time.h>

time_t time(time_t *result) {
  struct timespec now;
  long shift = 0;
  FILE *file = fopen(SHIFT_FILE, "re");
  if (file != NULL) {
    if (fscanf(file, "%ld", &shift) != 1) shift = 0;
    fclose(file);
  }
  clock_gettime(CLOCK_REALTIME, &now);
  if (result != NULL) *result = now.tv_sec + shift;
  return now.tv_sec + shift;
}
`;

/** The library's path, if this process has loaded it. */
export const clockLibrary = process.env.WORLD_CLOCK_LIBRARY;

export function shiftOpensslClock(ms: number): void {
  writeFileSync(`${clockLibrary}.new`, `${Math.round(ms / 1000)}`);
  renameSync(`${clockLibrary}.new`, `${clockLibrary}.shift`);
}

/** The check's own clients verify certificates too. So it runs once more with the library, and returns only there. */
export async function loadClockLibrary(): Promise<void> {
  if (clockLibrary !== undefined) {
    // PostgreSQL and the build tools keep the real time.
    delete process.env.LD_PRELOAD;
    return;
  }
  await requireProgram("cc", ["--version"], "build-essential");
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-clock-"));
  const library = join(folder, "clock.so");
  writeFileSync(join(folder, "clock.c"), source);
  await mustRun("cc", ["-shared", "-fPIC", `-DSHIFT_FILE="${library}.shift"`, "-o", library, "clock.c"], {
    cwd: folder,
  });
  const env = { ...process.env, LD_PRELOAD: library, WORLD_CLOCK_LIBRARY: library };
  const child = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], { env, stdio: "inherit" });
  process.once("exit", () => {
    child.kill();
    rmSync(folder, { recursive: true });
  });
  const [code] = await once(child, "exit");
  process.exit(code ?? 1);
}
