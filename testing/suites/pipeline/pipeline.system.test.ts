// The pipeline of docs/start/pipeline.md, from the installed tarballs: PostgreSQL → change data capture → SQL job →
// PostgreSQL, and the console in a browser. After each stop or kill, the result must equal PostgreSQL's own answer to
// the job's query. The only setting beyond the manual's is `--listen 0`, because other tests run at the same time. It
// also gives a single broker another port at each start.

import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import pg from "pg";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFailed, onTestFinished, test } from "vitest";
import {
  type DatabaseServer,
  databasePassword,
  requirePostgresql,
  startPostgresql,
} from "../../commands/compat/connect/databases.ts";
import { openPage, startBrowser } from "../../support/console/browser.ts";
import { installedProject, installMsMax } from "../../support/installed-packages.ts";
import {
  type Ending,
  isAlive,
  newUsersPassword,
  type StartedCommand,
  startCommand,
} from "../../support/service/started-command.ts";
import { commandOfPage, commandsOfPage, fileOfPage } from "./manual-page.ts";
import { ShopLoad } from "./shop-load.ts";

const patiently = { timeout: 150_000, interval: 250 };
const testMsMax = 900_000;

const jobQuery = /^SELECT .*(?=;)/ms.exec(fileOfPage("revenue.sql"))![0];
const ownQuery = jobQuery.replaceAll(/`shop\.public\.(\w+)`/g, "$1");

let project: string;
let browser: Browser;
beforeAll(async () => {
  await requirePostgresql();
  browser = await startBrowser();
  project = await installedProject();
}, installMsMax);
afterAll(async () => {
  await browser?.close();
  if (project !== undefined) rmSync(project, { recursive: true, force: true, maxRetries: 10 });
});

class Pipeline {
  readonly load: ShopLoad;
  readonly #server: DatabaseServer;
  readonly #database: pg.Pool;
  readonly #flags: readonly string[];
  readonly #commands: StartedCommand[] = [];

  constructor(server: DatabaseServer, flags: readonly string[], seed: number) {
    // Values are compared as PostgreSQL prints them, so that no conversion can hide a difference.
    const types = { getTypeParser: () => (text: string) => text } as never;
    this.#database = new pg.Pool({
      host: "127.0.0.1",
      port: server.port,
      user: "postgres",
      password: databasePassword,
      types,
    });
    // An idle connection ends with an error when the test kills the database. The pool then opens another.
    this.#database.on("error", () => {});
    this.#server = server;
    this.#flags = flags;
    this.load = new ShopLoad(this.#database, seed);
  }

  /** Follows the manual while rows change, and waits for the first result. */
  static async begin(flags: readonly string[], seed: number): Promise<Pipeline> {
    const pipeline = new Pipeline(await startPostgresql(["wal_level=logical"]), flags, seed);
    onTestFailed(() => console.error(pipeline.#commands.map((command) => command.output()).join("\n")));
    onTestFinished(() => pipeline.#close());
    await pipeline.#followManual();
    await pipeline.expectSameAsDatabase();
    return pipeline;
  }

  get command(): StartedCommand {
    return this.#commands.at(-1)!;
  }

  async #followManual(): Promise<void> {
    await this.#untilDatabaseAnswers();
    await this.#database.query(fileOfPage("tables.sql"));
    await this.load.change(500);
    for (const name of ["shop.properties", "revenue.sql"]) {
      const text = fileOfPage(name).replace("5432", `${this.#server.port}`).replace("secret", databasePassword);
      writeFileSync(join(project, name), text);
    }
    await this.start();
    const login = this.#flags.includes("--secure") ? await this.#addUser() : [];
    const run = (start: string) => this.command.blum(...commandOfPage(start), ...login);
    this.load.resume();
    await run("connector create");
    await expect
      .poll(() => run("schema list"), patiently)
      .toMatch(/shop\.public\.customers-value.*shop\.public\.orders-value/s);
    await run("sql --detach");
    expect(await run("sql jobs")).toContain("RUNNING");
    await this.#changeMore();
  }

  /** Creates the manual's user with few rights, and returns the flags with which commands log in as that user. */
  async #addUser(): Promise<string[]> {
    rmSync(join(project, "login.properties"), { force: true });
    for (const words of ["user set", "team create"].flatMap(commandsOfPage))
      await this.command.blum(...words.map((word) => word.replace("5432", `${this.#server.port}`)));
    return ["--command-config", "login.properties"];
  }

  async start(): Promise<void> {
    const blum = join(project, "node_modules", ".bin", "blum");
    const args = [...commandOfPage("start").slice(1), ...this.#flags, "--listen", "0"];
    this.#commands.push(await startCommand(blum, project, args));
  }

  /** Ends the command while rows change, and starts it again at once. Rows also change while nothing runs. */
  async restart(how: Ending): Promise<void> {
    this.load.resume();
    await this.#changeMore();
    const processes = [...this.command.processes().values()];
    const code = await this.command.end(how);
    if (how !== "SIGKILL") expect({ code, left: processes.filter(isAlive) }).toEqual({ code: 0, left: [] });
    await (how === "SIGKILL" ? this.start() : this.#startWithRegistryMoved());
    expect(processes.filter(isAlive)).toEqual([]);
    await this.#changeMore();
    await this.expectSameAsDatabase();
  }

  /** Starts the command while the registry's last port is taken. */
  async #startWithRegistryMoved(): Promise<void> {
    const { port } = new URL(this.command.urls.registry);
    const other = createServer((socket) => socket.destroy()).listen(Number(port), "127.0.0.1");
    onTestFinished(() => void other.close());
    await once(other, "listening");
    await this.start();
    expect(this.command.output()).toMatch(new RegExp(`Schema Registry ready on \\S+ \\(port ${port} is taken\\)`));
  }

  /** Kills the command and the database, and starts the database only when the connector has missed it. */
  async restartBeforeDatabase(): Promise<void> {
    await this.load.change(100);
    await Promise.all([this.command.end("SIGKILL"), this.#server.kill()]);
    await this.start();
    await expect.poll(() => this.command.output(), patiently).toContain("ECONNREFUSED");
    await this.#server.start();
    await this.#untilDatabaseAnswers();
    await this.load.change(100);
    await this.expectSameAsDatabase();
  }

  async #untilDatabaseAnswers(): Promise<void> {
    await expect.poll(() => this.#rowsOf("SELECT 1"), patiently).toEqual([["1"]]);
  }

  async #changeMore(): Promise<void> {
    const wanted = this.load.changeCount + 100;
    await expect.poll(() => this.load.changeCount, patiently).toBeGreaterThan(wanted);
  }

  async expectSameAsDatabase(): Promise<void> {
    await this.load.pause();
    const expected = await this.#rowsOf(ownQuery);
    expect(expected.length).toBeGreaterThan(2);
    await expect.poll(() => this.#rowsOf("SELECT * FROM revenue"), patiently).toEqual(expected);
  }

  async #rowsOf(text: string): Promise<(string | null)[][]> {
    return (await this.#database.query({ text, rowMode: "array" })).rows.sort();
  }

  /** ksqlDB finds a row of the change topic by its key, and gets a column that is added to the database's table. */
  async expectSameInKsql(): Promise<void> {
    const apply = (columns: string) => {
      const script = fileOfPage("customers.ksql").replace("AS city", `AS city${columns}`);
      writeFileSync(join(project, "customers.ksql"), script);
      return this.command.blum(...commandOfPage("ksql apply"));
    };
    const expectFirst = async (columns: string): Promise<void> => {
      const [expected] = await this.#rowsOf(`SELECT ${columns} FROM customers WHERE id = 1`);
      const pull = async () => {
        const query = `SELECT ${columns} FROM customers WHERE id = STRUCT(id := 1)`;
        return Object.values(JSON.parse(await this.command.blum("ksql", query, "--json")));
      };
      await expect.poll(pull, patiently).toEqual(expected);
    };
    await apply("");
    await expectFirst("name, city");
    await this.#database.query("ALTER TABLE customers ADD COLUMN tier text");
    await this.#database.query("UPDATE customers SET tier = 'gold' WHERE id = 1");
    await expect
      .poll(() => this.command.blum("schema", "show", "shop.public.customers-value"), patiently)
      .toContain("tier");
    await apply(", after->tier AS tier");
    await expectFirst("name, tier");
  }

  /** The console shows one job, which is running, and the database's answer to the job's query. */
  async expectSameInConsole(password: string | null = null): Promise<void> {
    const url = this.command.urls.console;
    const { close, faults, page } = await openPage(browser, url, { ignoreHTTPSErrors: password !== null });
    await page.goto(`${url}/#/sql`);
    if (password !== null) {
      await page.getByLabel("User", { exact: true }).fill("shop");
      await page.getByLabel("Password").fill(password);
      await page.keyboard.press("Enter");
    }
    const jobs = page.getByRole("table", { name: "Jobs" }).locator("tbody tr");
    await expect.poll(() => jobs.allInnerTexts(), patiently).toEqual([expect.stringMatching(/→ revenue.*running/s)]);
    await page.getByRole("textbox", { name: "Statements" }).fill(jobQuery);
    await page.getByRole("button", { name: "Run" }).click();
    const rows = page.getByRole("table", { name: "Result" }).locator("tbody tr");
    // PostgreSQL leaves out the zeros at the end of a timestamp's fraction.
    const plain = (cell: string): string =>
      cell.replace(/(?<=:\d\d)\.(\d*?)0*$/, (_, digits) => digits && `.${digits}`);
    const shown = async (): Promise<string[][]> => {
      const cells = await Promise.all((await rows.all()).map((row) => row.locator("td").allInnerTexts()));
      return cells.map((row) => row.map(plain)).sort();
    };
    const expected = (await this.#rowsOf(ownQuery)).map((row) => row.map((cell) => cell ?? "NULL"));
    await expect.poll(shown, patiently).toEqual(expected.sort());
    expect(faults).toEqual([]);
    await close();
  }

  /** Stops the command, and checks that it has left nothing running. */
  async end(how: Ending): Promise<void> {
    const processes = [...this.command.processes().values()];
    await this.command.end(how);
    await expect.poll(() => processes.filter(isAlive), patiently).toEqual([]);
  }

  async #close(): Promise<void> {
    try {
      await this.load.pause();
    } finally {
      for (const command of this.#commands) await command.end("SIGTERM");
      await this.#database.end();
      await this.#server[Symbol.asyncDispose]();
    }
  }
}

async function onOneNode(): Promise<void> {
  const pipeline = await Pipeline.begin([], 1);
  await pipeline.restart("Ctrl+C");
  await pipeline.restart("SIGKILL");
  await pipeline.restartBeforeDatabase();
  await pipeline.expectSameInKsql();
  await pipeline.expectSameInConsole();
  await pipeline.end("SIGKILL");
}

// In these two, the kill comes first. On a quiet machine the connector has not stored any offset by then.
async function onThreeBrokers(): Promise<void> {
  const pipeline = await Pipeline.begin(["--brokers", "3"], 2);
  await pipeline.restart("SIGKILL");
  await pipeline.restart("Ctrl+C");
  await pipeline.expectSameInConsole();
  await pipeline.end("SIGKILL");
}

async function withFewRights(): Promise<void> {
  const pipeline = await Pipeline.begin(["--secure"], 3);
  await pipeline.restart("SIGKILL");
  await pipeline.restart("Ctrl+C");
  await pipeline.expectSameInConsole(newUsersPassword);
  // A session reads topics with its user's permissions, not with those of the gateway.
  const asApp = ["sql", "--detach", "--command-config", "blumfeld-data-secure/app.properties"];
  const describe = (table: string) => pipeline.command.blum(...asApp, `DESCRIBE \`shop.public.${table}\``);
  await pipeline.command.blum("acl", "add", "deny", "User:app", "all", "topic:shop.public.orders");
  expect(await describe("customers")).toContain("city");
  await expect(describe("orders")).rejects.toThrow("User:app has no read permission on topic shop.public.orders");
  await pipeline.end("SIGTERM");
}

const cases = [
  { name: "one node", run: onOneNode },
  { name: "--brokers 3", run: onThreeBrokers },
  { name: "--secure, as a user with few rights", run: withFewRights },
];
for (const { name, run } of cases) test(name, { timeout: testMsMax }, run);
