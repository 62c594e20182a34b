// Runs the commands of docs/run/erasing.md, with a millisecond in place of the hour until compaction.
import { readFileSync } from "node:fs";
import { hastenHousekeeping } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";

const page = readFileSync(new URL("../../../docs/run/erasing.md", import.meta.url), "utf8").replace("=3600000", "=1");
const step = /^\$ (?:echo '(.*)' \| )?blum (.*?)(?: \| grep (.*))?\n([^$`]*)/gm;

test("the page erases one customer, and keeps the others' current data", async () => {
  onTestFinished(hastenHousekeeping());
  const broker = await startBroker({ storage: "memory", port: 0, properties: { "log.cleaner.backoff.ms": 100 } });
  onTestFinished(() => broker.close());
  async function blum(line: string, input = ""): Promise<string[]> {
    const words = line.match(/'.*?'|\S+/g)!.map((word) => word.replaceAll("'", ""));
    const run = await runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap }, input }, ...words);
    expect(run, line).toMatchObject({ code: 0 });
    return run.out.trim().split(/ *\n/).sort();
  }
  await blum("topic create customers --partitions 1 --set cleanup.policy=compact");
  await blum("topic create orders mail.dead --partitions 1");
  await blum("produce customers -K :", "c-17:Rose Street 1\nc-18:Lily Lane 2\n");
  await blum("produce orders -K :", "c-18:roses\nc-17:tulips\nc-18:lilies\n");
  await blum("produce mail.dead -K :", "c-17:tulips\n");
  for (const [, input, line, sought, output] of page.matchAll(step)) {
    const found = async () => (await blum(line!)).filter((record) => record.includes(sought!)).join("\n");
    if (sought === undefined) await blum(line!, input);
    else await expect.poll(found, { timeout: 30_000, interval: 300 }).toBe(output!.trim());
  }
  const values = await blum("consume customers orders mail.dead --exit");
  expect(values.filter((value) => value !== "")).toEqual(["Lily Lane 2", "lilies"]);
});
