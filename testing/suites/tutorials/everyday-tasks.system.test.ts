// Follows the page "Everyday tasks" from the installed tarballs, with a real PostgreSQL.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { freePorts } from "../../commands/compat/runner/process.ts";
import { installMsMax } from "../../support/installed-packages.ts";
import { startDatabase } from "./other-servers.ts";
import { Reader } from "./reader.ts";

const page = readFileSync(new URL("../../../docs/start/everyday-tasks.md", import.meta.url), "utf8");

test("fifteen tasks take at most 35 commands", () => {
  expect(page.match(/^## \d+\./gm)).toHaveLength(15);
  expect(page.match(/^\$ /gm)!.length).toBeLessThanOrEqual(35);
});

test("each task works on the result of the one before", { timeout: installMsMax + 600_000 }, async () => {
  await using server = await startDatabase();
  // The three brokers take consecutive ports.
  await using reader = await Reader.begin({ 5432: server.port, 9092: await freePorts(3) });
  await reader.followText(page);
  expect(readdirSync(reader.project).filter((name) => name.startsWith("blumfeld-data"))).toEqual([]);
});
