import { seededRandom } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import { SqlEngine } from "../session/engine.ts";
import { TemporaryFolders } from "./temporary-folders.ts";

const foldersOn = (disk: MemoryDisk, seed: number): TemporaryFolders =>
  new TemporaryFolders({ disk, random: seededRandom(seed), logger: silentLogger });

test("the folder of a killed process is removed by the next one, and that of a living process stays", async () => {
  const disk = new MemoryDisk();
  const killed = foldersOn(disk, 1).create("tmp");
  // The end of the process releases its locks.
  disk.crash();
  const living = foldersOn(disk, 2).create("tmp");
  disk.makeDirectory("tmp/blumfeld-sql-of-somebody-else");
  const own = foldersOn(disk, 3).create("tmp");
  await expect.poll(() => disk.status(killed.path)).toBeNull();
  await expect.poll(() => disk.status(`${killed.path}.lock`)).toBeNull();
  expect(disk.status(living.path)).not.toBeNull();
  await living.remove();
  await own.remove();
  expect(disk.listDirectory("tmp").map(({ name }) => name)).toEqual(["blumfeld-sql-of-somebody-else"]);
});

test("a job whose state is on disk leaves nothing in io.tmp.dirs", async () => {
  const disk = new MemoryDisk();
  const engine = new SqlEngine({ directory: null, disk });
  const runner = engine.openRunner(
    new Map([
      ["state.backend.type", "rocksdb"],
      ["blumfeld.state.records.max", "2"],
      ["io.tmp.dirs", "tmp"],
    ]),
  );
  await runner.execute("CREATE TABLE t (n INT) WITH ('connector' = 'datagen')");
  await runner.execute("SELECT n, COUNT(*) FROM t GROUP BY n");
  await vi.waitFor(() => expect(disk.listDirectory("tmp")).toHaveLength(2), 10_000);
  await runner.close();
  await engine.close();
  expect(disk.listDirectory("tmp")).toEqual([]);
});
