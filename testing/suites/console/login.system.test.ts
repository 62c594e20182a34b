// Tests the page on a cluster with logins: what somebody is writing when the session ends is still there after the next login.
import { Admin } from "@blumfeld/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ConsoleLab } from "../../support/console/lab.ts";
import { plainLogins } from "../../support/plain-logins.ts";

const own = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="console" password="own-secret"';
const msMax = 60_000;

describe("the console's page with a login", () => {
  let lab: ConsoleLab;
  beforeAll(async () => {
    lab = await ConsoleLab.start({
      broker: {
        ...plainLogins(`${own} user_console="own-secret";`, "PLAIN,SCRAM-SHA-512"),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:console;User:ANONYMOUS",
      },
      console: {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": `${own};`,
        "authentication.method": "BASIC",
      },
    });
    const sasl = { mechanism: "PLAIN", username: "console", password: "own-secret" } as const;
    await using admin = new Admin({ bootstrapServers: lab.bootstrapServers, sasl });
    await admin.createTopics([{ name: "orders", partitions: 1 }]);
  }, 2 * msMax);
  afterAll(() => lab?.[Symbol.asyncDispose]());

  test("check 55: a record that is being written outlives the session", async () => {
    const { page } = await lab.open("#/topics/orders");
    const logIn = async (password: string): Promise<void> => {
      await page.getByLabel("User", { exact: true }).fill("console");
      await page.getByLabel("Password").fill(password);
      await page.keyboard.press("Enter");
    };
    await logIn("wrong");
    await page.getByText("the cluster does not accept this name and password").waitFor();
    await logIn("own-secret");
    await page.getByText("No records here").waitFor();
    await page.getByRole("button", { name: "Send record…" }).click();
    const value = page.getByLabel("Value", { exact: true });
    // The login takes the focus as soon as any request is refused, so the text is typed before the session ends.
    await value.fill("written before the session ended");
    await page.context().clearCookies();
    await page.getByRole("dialog", { name: "Log in to the cluster" }).waitFor();
    await logIn("own-secret");
    await page.getByRole("dialog", { name: "Log in to the cluster" }).waitFor({ state: "detached" });
    expect(await value.inputValue()).toBe("written before the session ended");
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await page.locator(".records td", { hasText: "written before the session ended" }).waitFor();
  });
});
