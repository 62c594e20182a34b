// The console's tab for damaged replicas, in a browser.

import { startConsole } from "@blumfeld/console";
import { expect, test } from "vitest";
import { accessibilityFindings, openPage, startBrowser } from "../../support/console/browser.ts";
import { buildPage } from "../../support/console/lab.ts";
import { startDamagedCluster } from "../../support/damaged-cluster.ts";
import { runBlumWith } from "../../support/run-blum.ts";

test("a loss on the overview leads to the damage and the repairs", async () => {
  const bootstrapServers = await startDamagedCluster();
  await runBlumWith({}, "cluster", "scrub", "-b", bootstrapServers);
  process.exitCode = undefined;
  await buildPage();
  await using web = await startConsole({ bootstrapServers, port: 0 });
  await using browser = await startBrowser();
  const { faults, page } = await openPage(browser, web.url, {});
  await page.goto(web.url);
  await page.getByRole("listitem").filter({ hasText: "of single-0 are lost" }).getByRole("link").click();
  await page.getByRole("row", { name: /single-0.*1 to 1.*lost/ }).waitFor();
  await page.getByRole("row", { name: /paired-0.*repaired/ }).waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);
  expect(faults).toEqual([]);
});
