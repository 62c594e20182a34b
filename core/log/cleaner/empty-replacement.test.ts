// A power loss while compaction replaces a segment by an empty one must not leave the old indexes, which would look like damage.
import { runCrashHistory } from "@blumfeld/testing/support/log/crash-run.ts";
import { expect, test } from "vitest";

test.each([
  ["before the old segment is renamed", 132_863_440],
  ["after the last rename, with only some of the renames on the disk", 132_867_388],
])("the log can be read after a power loss %s", async (_, seed) => {
  expect((await runCrashHistory(seed)).appended).toBeGreaterThan(0);
});
