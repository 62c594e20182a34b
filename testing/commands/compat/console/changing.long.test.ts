// Tests changes that a user makes to topics and settings in the console, and how the console shows changes that were
// made elsewhere. `npm run check -- compat -- console` runs this test.
import { describe, expect, test } from "vitest";
import { fillShop } from "../../../support/console/shop.ts";
import { closed, labFor, patiently, testMsMax, visit } from "./suite.ts";

describe("changes on the page", { timeout: testMsMax }, () => {
  const lab = labFor({}, ({ bootstrapServers }) => fillShop(bootstrapServers));

  test("check 42: a topic that a group reads: the sheet names the group, and stopping in time keeps the topic", async () => {
    const { page } = await lab().open("#/topics/orders");
    await page.getByTitle("More to do with this topic").click();
    await page.getByRole("menuitem", { name: "Delete the topic…" }).click();
    await page.locator("dialog").getByRole("link", { name: "billing" }).waitFor();
    await page.getByLabel(/Type orders to continue/).fill("orders");
    // The page waits five seconds before it begins to delete, and shows the button Stop only in this time. On a busy machine a click by the test could come
    // too late. So a script in the page itself clicks Stop as soon as the button appears.
    await page.evaluate(`new MutationObserver((_, observer) => {
        const stop = [...document.querySelectorAll("dialog button")].find((button) => button.textContent === "Stop");
        if (stop === undefined || !document.querySelector("dialog").textContent.includes("Begins in")) return;
        observer.disconnect();
        stop.click();
      }).observe(document.body, { subtree: true, childList: true, characterData: true })`);
    await page.getByRole("button", { name: /^Delete/ }).click();
    await page.getByRole("button", { name: "Cancel" }).waitFor();
    await page.waitForTimeout(6000);
    expect((await lab().admin.listTopics()).map(({ name }) => name)).toContain("orders");
  });

  test("check 43: a topic that was created again while its sheet was open is not deleted, and the sheet shows the new one", async () => {
    await lab().admin.createTopic({ name: "renewed", partitions: 1 });
    const { page, faults } = await lab().open("#/topics/renewed");
    await page.getByTitle("More to do with this topic").click();
    await page.getByRole("menuitem", { name: "Delete the topic…" }).click();
    const remove = page.getByRole("button", { name: /^Delete/ });
    await page.getByText("blum topic delete renewed").waitFor();
    await lab().admin.deleteTopic("renewed");
    await lab().admin.createTopic({ name: "renewed", partitions: 1 });
    await lab().admin.alterGroupOffsets("newcomer", [{ topic: "renewed", partition: 0, offset: 0 }]);
    await remove.click();
    await page.getByText(/was deleted and created again since/).waitFor();
    expect((await lab().admin.listTopics()).map(({ name }) => name)).toContain("renewed");
    // The page now shows a new plan, which deletes the new topic of the same name. The user can confirm this plan.
    const typed = page.getByLabel(/Type renewed to continue/);
    if ((await typed.count()) > 0) await typed.fill("renewed");
    await remove.click();
    await closed(page);
    await expect
      .poll(async () => (await lab().admin.listTopics()).map(({ name }) => name), patiently)
      .not.toContain("renewed");
    // Browsers report every refused request as an error. This one was expected.
    expect(faults.splice(0)).toEqual([expect.stringContaining("409")]);
  });

  test("topics that are selected in the list are compared: only the settings that differ are shown", async () => {
    const { page } = await lab().open("#/topics");
    for (const name of ["orders", "users"]) await page.getByLabel(`Select ${name}`).check();
    await page.getByRole("link", { name: "Compare" }).click();
    await page.getByText(/settings of \d+ differ/).waitFor();
    const rows = (await page.locator("tbody tr").allInnerTexts()).map((text) =>
      text.split(/\s+/).slice(0, 2).join(" "),
    );
    expect(rows).toEqual(["Partitions 12", "Replicas 1", "cleanup.policy delete", "retention.ms 86400000"]);
  });

  test("check 44: a setting is changed, shows where it comes from, and is set back", async () => {
    const { page } = await lab().open("#/topics/payments/settings");
    // Only the rows in view are in the document.
    await page.getByLabel("Filter settings").fill("retention.ms");
    const row = page
      .locator("tr", { hasText: "retention.ms" })
      .filter({ hasNotText: "local" })
      .filter({ hasNotText: "delete." });
    const before = await row.innerText();
    expect(before).toMatch(/604800000[\s\S]*default/);
    await row.getByRole("button").click();
    await page.getByLabel("Value").fill("3600000");
    await page.getByRole("button", { name: "Change", exact: true }).click();
    await closed(page);
    await expect.poll(() => row.innerText(), patiently).toMatch(/3600000[\s\S]*its own\s+604800000/);
    await row.getByRole("button").click();
    await page.getByLabel(/Set back/).check();
    await page.getByRole("button", { name: "Set back", exact: true }).click();
    await closed(page);
    await expect.poll(() => row.innerText(), patiently).toBe(before);
  });

  test("check 42: leaving the page during the five seconds keeps the topic", async () => {
    const { page } = await lab().open("#/topics/empty");
    await page.getByTitle("More to do with this topic").click();
    await page.getByRole("menuitem", { name: "Delete the topic…" }).click();
    // A script in the page leaves it as soon as the countdown appears, because on a busy machine the test could close the tab too late.
    await page.evaluate(`new MutationObserver(() => {
      if (document.querySelector("dialog").textContent.includes("Begins in")) location.replace("about:blank");
    }).observe(document.body, { subtree: true, childList: true, characterData: true })`);
    await page.getByRole("button", { name: /^Delete/ }).click();
    await page.waitForURL("about:blank");
    await page.waitForTimeout(6000);
    expect((await lab().admin.listTopics()).map(({ name }) => name)).toContain("empty");
  });

  test("check 40: a setting that was changed and a group that was deleted in a shell are on the overview", async () => {
    const { page } = await lab().open("#/");
    await page.getByText(/Changed since/).waitFor();
    await visit(page, "#/topics");
    await lab().shell("blum config alter topic orders --set retention.ms=7200000; blum group delete billing");
    await visit(page, "#/");
    // The console compares the cluster with its earlier state only every 30 seconds.
    for (const hasText of [/orders: retention\.ms (1 d|24 h) → 2 h/, /group billing gone/])
      await page.locator(".changes li", { hasText }).waitFor({ timeout: 180_000 });
  });
});
