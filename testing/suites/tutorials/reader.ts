// Follows a page of docs/start/tutorials as its reader does, in a project with the installed packages.
//
// - A code block with a file name after its language is saved as that file.
// - In a block marked `console`, each `$` line is run, and must succeed and print the lines below it. `…` stands for any
//   text. With `console soon`, a command is repeated until it does. `console fails` is the same for exit code 1.
// - With `console terminal-N`, a command keeps running. It must print the lines below it, among others. `^C` ends it.
//
// Other tests run at the same time, so the page's ports are replaced by free ones, and changed back in the output.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import { expect, onTestFailed } from "vitest";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { freePort, run, type Service, startService } from "../../commands/compat/runner/process.ts";
import { installedProject } from "../../support/installed-packages.ts";

const patiently = { timeout: 180_000, interval: 500 };
/** The ports on which the pages' own commands listen. */
const ownPorts = {
  broker: 9092,
  controller: 9093,
  registry: 8081,
  connect: 8083,
  sql: 8084,
  ksql: 8088,
  catalog: 8181,
} as const;

interface Terminal {
  readonly service: Service;
  readonly logFile: string;
}

export function tutorialText(name: string): string {
  return readFileSync(join(projectDir, "docs", "start", "tutorials", `${name}.md`), "utf8");
}

export class Reader implements AsyncDisposable {
  readonly project: string;
  readonly #ports: ReadonlyMap<number, number>;
  readonly #variables: NodeJS.ProcessEnv;
  readonly #terminals = new Map<string, Terminal>();
  readonly #exports: string[] = [];
  readonly #logs: string[] = [];

  private constructor(project: string, ports: ReadonlyMap<number, number>, variables: NodeJS.ProcessEnv) {
    this.#variables = variables;
    this.project = project;
    this.#ports = ports;
  }

  /**
   * `servers`: the real port of each server that the page expects, by its port on the page. `variables`: for all commands.
   * `project`: the folder to work in, which is removed at the end. Default: a new one with the installed packages.
   */
  static async begin(
    servers: Readonly<Record<number, number>> = {},
    variables: NodeJS.ProcessEnv = {},
    project?: string,
  ): Promise<Reader> {
    const ports = new Map(Object.entries(servers).map(([shown, real]) => [Number(shown), real]));
    for (const port of Object.values(ownPorts)) if (!ports.has(port)) ports.set(port, await freePort());
    const reader = new Reader(project ?? (await installedProject()), ports, variables);
    onTestFailed(() => console.error(reader.#logs.join("\n")));
    return reader;
  }

  follow(name: string): Promise<void> {
    return this.followText(tutorialText(name));
  }

  async followText(page: string): Promise<void> {
    let commandCount = 0;
    for (const [, language, title = "", text = ""] of page.matchAll(/^```(\w+)(?: (\S+))?\n(.*?)^```$/gms)) {
      if (language !== "console") {
        if (title !== "") this.#save(title, text);
        continue;
      }
      for (const step of text.split(/^(?=\$ |\^C$)/m)) {
        const [first = "", ...lines] = step.trimEnd().split("\n");
        if (first === "^C") await this.#interrupt(title);
        else if (title.startsWith("terminal-")) await this.#start(title, first.slice(2), lines);
        else await this.#run(first.slice(2), lines.join("\n"), title !== "", title === "fails" ? 1 : 0);
        commandCount++;
      }
    }
    expect(commandCount).toBeGreaterThan(5);
  }

  /** Presses Ctrl+C in every terminal that still runs a command. */
  async interruptAll(): Promise<void> {
    for (const name of [...this.#terminals.keys()]) await this.#interrupt(name);
  }

  #save(path: string, text: string): void {
    const file = join(this.project, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, this.#withRealPorts(text));
  }

  async #run(command: string, expected: string, isRepeated: boolean, expectedCode: number): Promise<void> {
    if (command.startsWith("export ")) return void this.#exports.push(command);
    const printed = async (): Promise<string> => {
      const options = { cwd: this.project, env: this.#env(), deadlineMs: patiently.timeout };
      const { code, output } = await run("bash", this.#shellArguments(command), options);
      const text = this.#asOnPage(output) + (code === expectedCode ? "" : `\nended with code ${code}`);
      return code === expectedCode && patternOf(expected).test(text) ? expected : `${text}\n`;
    };
    if (isRepeated) await expect.poll(printed, { ...patiently, message: command }).toBe(expected);
    else expect(await printed(), command).toBe(expected);
  }

  async #start(name: string, command: string, expected: readonly string[]): Promise<void> {
    const logFile = join(this.project, `${name}.log`);
    rmSync(logFile, { force: true });
    const args = this.#shellArguments(`exec ${command}${listeningFlags(command)}`);
    const service = startService("bash", args, { cwd: this.project, env: this.#env(), logFile });
    this.#terminals.set(name, { service, logFile });
    const printed = (): string[] => this.#asOnPage(readFileSync(logFile, "utf8")).split("\n");
    const missing = (): string[] => expected.filter((line) => !printed().some((each) => patternOf(line).test(each)));
    await expect.poll(() => service.exitCode() !== undefined || missing().length === 0, patiently).toBe(true);
    expect(missing(), command).toEqual([]);
    // A program of the page prints nothing else. A server may log.
    if (command.startsWith("node ")) expect(printed(), command).toEqual(expected);
  }

  async #interrupt(name: string): Promise<void> {
    const { logFile, service } = this.#terminals.get(name)!;
    process.kill(-service.pid, "SIGINT");
    await expect.poll(() => service.exitCode(), patiently).toBeDefined();
    this.#logs.push(readFileSync(logFile, "utf8"));
    this.#terminals.delete(name);
    // The JVM ends with 130 after a clean stop.
    expect([0, 130]).toContain(service.exitCode());
  }

  /** npx would only find the installed command, and take a second for it. */
  #shellArguments(command: string): string[] {
    const script = [...this.#exports, "exec 2>&1", command.replaceAll("npx blum", "node_modules/.bin/blum")].join("\n");
    return ["-o", "pipefail", "-c", this.#withRealPorts(script)];
  }

  #env(): NodeJS.ProcessEnv {
    const address = (port: number): string => `127.0.0.1:${this.#ports.get(port)}`;
    const inherited = Object.keys(process.env).filter((name) => name.startsWith("BLUM_"));
    return {
      ...Object.fromEntries(inherited.map((name) => [name, undefined])),
      BLUM_BOOTSTRAP: address(ownPorts.broker),
      BLUM_REGISTRY: `http://${address(ownPorts.registry)}`,
      BLUM_CONNECT: `http://${address(ownPorts.connect)}`,
      BLUM_CATALOG: `http://${address(ownPorts.catalog)}`,
      BLUM_GATEWAY: `http://${address(ownPorts.sql)}`,
      BLUM_KSQL: `http://${address(ownPorts.ksql)}`,
      PATH: [join(this.project, "node_modules", ".bin"), process.env.PATH].join(delimiter),
      XDG_CONFIG_HOME: join(this.project, ".config"),
      PYTHONPATH: join(projectDir, "testing/commands/compat/lake/offline"),
      PYTHONDONTWRITEBYTECODE: "1",
      NO_COLOR: "1",
      FORCE_COLOR: undefined,
      ...this.#variables,
    };
  }

  #withRealPorts(text: string): string {
    return text.replace(/(?<=127\.0\.0\.1:|port=)[1-9]\d*/g, (port) => `${this.#ports.get(Number(port))!}`);
  }

  #asOnPage(output: string): string {
    const shown = new Map([...this.#ports].map(([port, real]) => [`${real}`, `${port}`]));
    // A reader waits until a broker has started, but the test lets the next command wait for it.
    return output
      .replace(/^No broker listens on .*\n/, "")
      .replace(/(?<=127\.0\.0\.1:)\d+/g, (port) => shown.get(port) ?? port)
      .replace(/ +$/gm, "")
      .trimEnd();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { logFile, service } of this.#terminals.values()) {
      await service.stop();
      this.#logs.push(readFileSync(logFile, "utf8"));
    }
    rmSync(this.project, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** The flags that name the default addresses of `blum start`, so that they are replaced like the page's own. */
function listeningFlags(command: string): string {
  if (!/^(npx )?blum start/.test(command) || command.includes("--config")) return "";
  const named = /--with (\S+)/.exec(command)?.[1]?.split(",") ?? [];
  if (command.includes("--watch")) named.push(...Object.keys(calledServices));
  if (command.includes("--demo")) named.push("registry", "connect", "sql", "console");
  const all = serviceTable.filter(({ isOnlyByName }) => !isOnlyByName).map(({ name }) => name);
  // The services of a second cluster, and those that no page calls, take any free port.
  const isSecond = command.includes("--listen");
  const ports: Readonly<Record<string, number>> = isSecond ? {} : ownPorts;
  const flags = (named.includes("all") ? all : named).map(
    (name) => ` --set ${name}.listeners=${name === "mqtt" ? "mqtt" : "http"}://127.0.0.1:${ports[name] ?? 0}`,
  );
  if (!named.includes("console")) flags.unshift(" --no-console");
  return `${isSecond ? "" : ` --listen 127.0.0.1:${ownPorts.broker}`}${flags.join("")}`;
}

function patternOf(expected: string): RegExp {
  return new RegExp(`^${expected.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("…", ".*")}$`, "s");
}
