// Tests what the console shows to a user who lacks rights. `npm run check -- compat console` runs this test.
import { Admin } from "@blumfeld/client";
import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { plainLogins } from "../../../support/plain-logins.ts";
import { labFor, patiently, testMsMax } from "./suite.ts";

const own = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="console" password="own-secret"';
const broker = {
  ...plainLogins(`${own} user_console="own-secret" user_ann="ann-secret";`),
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:console;User:ANONYMOUS",
};
const settings = {
  "security.protocol": "SASL_PLAINTEXT",
  "sasl.mechanism": "PLAIN",
  "sasl.jaas.config": `${own};`,
  "authentication.method": "BASIC",
};
const names = Array.from({ length: 10 }, (_, at) => `topic-${at}`);

describe("a user with few rights", { timeout: testMsMax }, () => {
  const lab = labFor({ broker, console: settings }, async ({ bootstrapServers }) => {
    await using admin = new Admin({
      bootstrapServers,
      sasl: { mechanism: "PLAIN", username: "console", password: "own-secret" },
    });
    await admin.createTopics(names.map((name) => ({ name, partitions: 1 })));
    const allow = {
      resourceType: "topic",
      patternType: "literal",
      host: "*",
      permission: "allow",
      principal: "User:ann",
      operation: "read",
    } as const;
    await admin.createAcls(names.slice(0, 3).map((resourceName) => ({ ...allow, resourceName })));
  });

  async function openAsAnn(hash: string): Promise<Page> {
    const { page } = await lab().open(hash);
    await page.getByLabel("User", { exact: true }).fill("ann");
    await page.getByLabel("Password").fill("ann-secret");
    await page.keyboard.press("Enter");
    return page;
  }

  test("check 51: without the right to delete, the action is greyed, is reached by keyboard, and names the right and the command", async () => {
    const page = await openAsAnn("#/topics/topic-0");
    await page.getByTitle("More to do with this topic").press("Enter");
    await page.locator("[role=menuitem]:focus").waitFor();
    await page.keyboard.press("End");
    const item = page.locator(":focus");
    expect(await item.getAttribute("aria-disabled")).toBe("true");
    expect((await item.innerText()).split("\n")).toEqual([
      "Delete the topic…",
      "Missing permission: Delete on topic topic-0",
      "An administrator gives it with blum acl add allow User:ann delete topic:topic-0",
    ]);
    await page.keyboard.press("Enter");
    expect(await page.locator("dialog").count()).toBe(0);
  });

  test("check 52: a user who may see 3 of 10 topics gets these, a note that there may be more, and no error", async () => {
    const page = await openAsAnn("#/topics");
    await page.getByText("3 shown, there may be more that you may not see").waitFor();
    expect(await page.locator("td .opener").allInnerTexts()).toEqual(names.slice(0, 3));
    // A figure that the user may not read must not look as if it were still loading.
    await expect.poll(() => page.locator("td .wait").count(), patiently).toBe(0);
    expect(await page.locator(".notice").allInnerTexts()).toEqual([]);
  });
});
