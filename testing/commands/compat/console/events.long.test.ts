// Tests what a list of records says about change events, and about what happens to its topic while it is shown.
import { describe, expect, test } from "vitest";
import { accessibilityFindings } from "../../../support/console/browser.ts";
import { keys, labFor, patiently, testMsMax, values } from "./suite.ts";

describe("events in a list of records", { timeout: testMsMax }, () => {
  const lab = labFor({});

  test("change events show their operation, their key and what has changed", async () => {
    const topic = "shop.public.orders";
    await lab().admin.createTopic({ name: topic, partitions: 1 });
    const [old, paid] = ["new", "paid"].map((state) => ({ id: 7, state, city: "Graz" }));
    const key = JSON.stringify({ schema: { type: "struct", fields: [] }, payload: { id: 7 } });
    const events = [
      { op: "c", before: null, after: old },
      { op: "u", before: old, after: paid },
      { op: "d", before: paid, after: null },
    ];
    await lab().producer.send(events.map((event) => ({ topic, key, value: JSON.stringify(event) })));
    const { page } = await lab().open(`#/topics/${topic}?open=0@1`);
    const shown = [/^delete\s+state paid/, /^update\s+state new → paid$/, /^insert\s+state new/];
    await expect.poll(() => values(page), patiently).toEqual(shown.map((text) => expect.stringMatching(text)));
    expect(await keys(page)).toEqual(["id 7", "id 7", "id 7"]);
    await expect.poll(() => page.locator(".changed-fields td").allInnerTexts(), patiently).toEqual(["new", "paid"]);
    expect(await accessibilityFindings(page)).toEqual([]);
  });

  test("a followed topic that was deleted and created again says so, and shows the new records", async () => {
    const { admin, producer } = lab();
    await admin.createTopic({ name: "again", partitions: 1 });
    await producer.send({ topic: "again", value: "old" });
    const { faults, page } = await lab().open("#/topics/again?follow");
    await page.getByText("Following what is written").waitFor();
    await expect.poll(() => values(page), patiently).toEqual(["old"]);
    await admin.deleteTopic("again");
    await admin.createTopic({ name: "again", partitions: 1 });
    await page.getByText("again was deleted and created again").waitFor();
    await lab().shell(`echo '{"total":5,"ci' | blum produce again`);
    await expect.poll(() => values(page), patiently).toEqual([expect.stringMatching(/^cut-off JSON/)]);
    // The browser reports each request that the service has refused meanwhile.
    expect(faults.splice(0).filter((fault) => !/\b(404|409)\b/.test(fault))).toEqual([]);
  });
});
