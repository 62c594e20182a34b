// A ksqlDB server in a process of its own, and plain HTTP requests to it.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { projectDir } from "../runner/cache.ts";
import { freePort, type Service, startService } from "../runner/process.ts";

const startMsMax = 120_000;

export interface Source {
  readonly name: string;
  readonly fields: readonly { readonly name: string }[];
}

export interface Query {
  readonly id: string;
  readonly queryType: string;
  readonly statusCount: Readonly<Record<string, number>>;
}

export class Server {
  readonly url: string;
  readonly host: string;
  readonly #args: readonly string[];
  readonly #logFile: string;
  #service: Service | null = null;

  /** `folder` gets the server's state and its log. */
  static async start(bootstrap: string, folder: string, settings: Readonly<Record<string, string | number>>) {
    const server = new Server(bootstrap, await freePort(), folder, settings);
    await server.start();
    return server;
  }

  constructor(bootstrap: string, port: number, folder: string, settings: Readonly<Record<string, string | number>>) {
    this.host = `127.0.0.1:${port}`;
    this.url = `http://${this.host}`;
    this.#logFile = join(folder, `ksql-${port}.log`);
    const all = Object.entries({ ...settings, "ksql.streams.state.dir": join(folder, `ksql-${port}`) });
    this.#args = [
      ...[join(projectDir, "bin", "blum"), "ksql", "start", "-b", bootstrap, "--port", String(port)],
      ...all.flatMap(([name, value]) => ["--set", `${name}=${value}`]),
    ];
  }

  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  async start(): Promise<void> {
    const service = startService(process.execPath, this.#args, { logFile: this.#logFile });
    this.#service = service;
    const isReady = async () => (await fetch(`${this.url}/info`).catch(() => null))?.ok === true;
    for (const endMs = Date.now() + startMsMax; !(await isReady()); await delay(100))
      if (service.exitCode() !== undefined || Date.now() > endMs)
        throw new Error(`The server has not started:\n${this.log.slice(-2000)}`);
  }

  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    process.kill(this.#service!.pid, signal);
  }

  /** Sends SIGTERM, and resolves with the exit code. */
  async stop(): Promise<number> {
    return (await this.#service!.stop()).code;
  }

  async kill(): Promise<void> {
    await this.#service?.kill();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }

  post(path: string, body: unknown, { accept = "*/*", signal }: { accept?: string; signal?: AbortSignal } = {}) {
    const headers = { accept, "content-type": "application/json" };
    return fetch(`${this.url}${path}`, { method: "POST", headers, body: JSON.stringify(body), signal });
  }

  get<Body>(path: string): Promise<Body> {
    return fetch(`${this.url}${path}`).then(bodyOf<Body>);
  }

  /** Sends statements, and resolves with the entity of the last one. */
  async run<Entity = Record<string, unknown>>(ksql: string): Promise<Entity> {
    return (await bodyOf<Entity[]>(await this.post("/ksql", { ksql }))).at(-1)!;
  }

  async queries(): Promise<readonly Query[]> {
    return (await this.run<{ queries: Query[] }>("SHOW QUERIES;")).queries;
  }

  /** The rows of a query that ends by itself. */
  async rows(sql: string): Promise<unknown[][]> {
    const response = await this.post("/query-stream", { sql }, { accept: "application/json" });
    const rows = (await bodyOf<unknown[][]>(response)).slice(1);
    assert(rows.every(Array.isArray), `the query has failed: ${JSON.stringify(rows.at(-1))}`);
    return rows;
  }
}

async function bodyOf<Body>(response: Response): Promise<Body> {
  const text = await response.text();
  if (response.status !== 200) throw new Error(`status ${response.status}: ${text}`);
  return JSON.parse(text);
}
