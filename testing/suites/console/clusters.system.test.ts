// Tests one console for several clusters: each keeps its own data, logins and settings.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { startConsole } from "@blumfeld/console";
import { startBroker } from "blumfeld";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { ConsoleClient } from "../../support/console/console-client.ts";
import { ConsoleLab } from "../../support/console/lab.ts";
import { plainLogins } from "../../support/plain-logins.ts";

const jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="ann" password="secret"';
const msMax = 120_000;

describe("a console for several clusters", () => {
  const started: AsyncDisposable[] = [];
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-clusters-"));
  let lab: ConsoleLab;
  let open: string;

  function use<T extends AsyncDisposable>(part: T): T {
    started.push(part);
    return part;
  }

  function file(name: string, lines: readonly string[]): string {
    writeFileSync(join(folder, name), lines.join("\r\n"));
    return join(folder, name);
  }

  beforeAll(async () => {
    open = use(await startBroker({ storage: "memory", port: 0 })).bootstrap;
    const properties = {
      ...plainLogins(`${jaas} user_ann="secret";`),
    };
    const guarded = use(await startBroker({ storage: "memory", port: 0, properties })).bootstrap;
    const sasl = { mechanism: "PLAIN", username: "ann", password: "secret" } as const;
    await use(new Admin({ bootstrapServers: guarded, sasl })).createTopic({ name: "of-prod" });
    await use(new Admin({ bootstrapServers: open })).createTopic({ name: "of-test" });
    const prod = file("prod.properties", [
      `bootstrap.servers=${guarded}`,
      "security.protocol=SASL_PLAINTEXT",
      "sasl.mechanism=PLAIN",
      `sasl.jaas.config=${jaas};`,
      "authentication.method=BASIC",
      "blumfeld.cluster.environment=production",
      "blumfeld.read.only=true",
    ]);
    const clusters = `test=${open},prod=${prod},twin=${prod},down=127.0.0.1:1`;
    lab = use(await ConsoleLab.start({ console: { "blumfeld.cluster.label": "dev", "blumfeld.clusters": clusters } }));
    await lab.admin.createTopic({ name: "of-dev" });
  });
  afterAll(async () => {
    for (const part of started.reverse()) await part[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });

  test("the menu leads to the same list of another cluster, and to its login", async () => {
    const { page } = await lab.open("#/topics");
    const topics = async (): Promise<string[]> => page.locator("td .opener").allInnerTexts();
    const shows = (name: string) => vi.waitFor(async () => expect(await topics()).toEqual([name]), msMax / 2);
    const choose = async (name: string): Promise<void> => {
      await page.getByRole("button", { name: "Switch cluster" }).click();
      await page.getByRole("menuitemradio", { name }).click();
      await page.waitForURL(name === "dev" ? `${lab.url}/#/topics` : `${lab.url}/clusters/${name}/#/topics`);
    };
    await shows("of-dev");
    await choose("test");
    await shows("of-test");
    await choose("prod");
    const login = page.getByRole("dialog", { name: "Log in to prod" });
    await login.getByRole("link", { name: "test" }).waitFor();
    await login.getByLabel("User", { exact: true }).fill("ann");
    await login.getByLabel("Password").fill("secret");
    await page.keyboard.press("Enter");
    await shows("of-prod");
    await page.locator(".top.production").getByText("read-only").waitFor();
    await choose("dev");
    await shows("of-dev");
  });

  test("a login counts for its own cluster only", async () => {
    const [prod, twin] = ["prod", "twin"].map((name) => new ConsoleClient(`${lab.url}/clusters/${name}`));
    const response = await prod!.send("api/login", { user: "ann", password: "secret" });
    prod!.cookie = response.headers.get("set-cookie")!.split(";")[0]!;
    twin!.cookie = `${prod!.cookie}; ${prod!.cookie.replace("prod", "twin")}`;
    expect((await prod!.get("api/session")).principal).toBe("User:ann");
    expect(await twin!.get("api/topics")).toMatchObject({ code: "LOGIN_NEEDED" });
  });

  test("a page's address gets its slash, and HTTP/2 reaches every cluster", async () => {
    expect((await fetch(`${lab.url}/clusters/test`)).url).toBe(`${lab.url}/clusters/test/`);
    expect((await fetch(`${lab.url}/clusters/tester/api/session`)).status).toBe(404);
    const connection = connect(lab.url);
    const text = (await connection.request({ ":path": "/clusters/test/api/session" }).toArray()).join("");
    connection.close();
    expect(JSON.parse(text).cluster.bootstrap).toBe(open);
  });

  test("read-only applies to all clusters, and the environment to the first", async () => {
    const other = file("other.properties", [`bootstrap.servers=${open}`, "blumfeld.read.only=false"]);
    await using web = await startConsole({
      port: 0,
      environment: { CONSOLE_BOOTSTRAP_SERVERS: lab.bootstrapServers },
      properties: { "blumfeld.read.only": true, "blumfeld.clusters": `other=${other}` },
    });
    const session = await new ConsoleClient(`${web.url}/clusters/other`).get("api/session");
    expect([session.isReadOnly, session.cluster?.bootstrap]).toEqual([true, open]);
  });

  test.each([
    ["a/b=x:1", /invalid entry "a\/b=x:1"/],
    ["a=x:1,a=y:1", /names a twice/],
    ["a=missing.properties", /the cluster a of blumfeld.clusters \(missing.properties\)/],
    [() => `a=${file("a", [`bootstrap.servers=${open}`, "listeners=http://127.0.0.1:1"])}`, /listeners belongs to/],
    [() => `a=${file("b", [`bootstrap.servers=${open}`, "blumfeld.clusters=c=x:1"])}`, /applies to all clusters/],
  ])("refuses %s", async (clusters, message) => {
    const properties = { "blumfeld.clusters": typeof clusters === "string" ? clusters : clusters() };
    await expect(startConsole({ bootstrapServers: open, port: 0, properties })).rejects.toThrow(message);
  });

  test("a cluster without logins is opened to others only by its own settings", async () => {
    const properties = { "blumfeld.hosts": "console.example", "blumfeld.clusters": `test=${open}` };
    await expect(startConsole({ bootstrapServers: open, host: "0.0.0.0", port: 0, properties })).rejects.toThrow(
      /the cluster test .* this cluster checks no logins/,
    );
  });
});
