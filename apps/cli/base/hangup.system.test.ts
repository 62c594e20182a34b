// Tests that a closed terminal stops the built `blum start` cleanly.
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { blumStart, temporaryFolder } from "../test-support/blum-process.ts";

test.each([
  [1, []],
  [2, ["--brokers", "2", "--no-balancer"]],
])("SIGHUP stops %i nodes cleanly", { timeout: 120_000 }, async (count, args) => {
  const folder = temporaryFolder();
  const { end } = await blumStart("--listen", "0", "--data", `${folder}/data`, ...args);
  expect(await end("SIGHUP")).toBe(0);
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
  expect(files.filter((file) => file.endsWith(".kafka_cleanshutdown"))).toHaveLength(count);
});
