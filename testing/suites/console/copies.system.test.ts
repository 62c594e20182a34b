// The console's tab for standbys and backups, in a browser.
import { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";
import { accessibilityFindings } from "../../support/console/browser.ts";
import { ConsoleLab } from "../../support/console/lab.ts";
import { newCluster, patient, run, slow, startStandby } from "../../support/standby-lab.ts";

test("a standby shows its topics and its lag, and its notice reaches the overview", slow, async () => {
  await using lab = await ConsoleLab.start({});
  const source = await newCluster();
  await using admin = new Admin({ bootstrapServers: source });
  for (const name of ["orders", "returns"]) await admin.createTopic({ name, partitions: 1 });
  const standby = await startStandby(source, lab.bootstrapServers);
  await admin.deleteTopic("returns");
  await admin.createTopic({ name: "returns", partitions: 1 });
  const notice = /deleted the topic returns and created it again/;
  await expect
    .poll(async () => (await run("standby", "status", "-b", lab.bootstrapServers)).out, patient)
    .toMatch(notice);

  const { faults, page } = await lab.open();
  await page.getByText(notice).waitFor();
  await page.evaluate('location.hash = "#/cluster/copies"');
  await page.getByText(/It copies 1 topic, and is 0 records/).waitFor();
  await page.getByRole("cell", { name: "orders" }).waitFor();
  await page.getByText(notice).waitFor();
  expect(await accessibilityFindings(page)).toEqual([]);
  expect(faults).toEqual([]);
  await standby.close();
});
