// Runs the built `blum start --secure` on free ports, as an administrator does, and acts as its users.

import { mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TlsMaterial } from "@blumfeld/core/base";
import { basicAuthorization, callHttp, HttpClient } from "@blumfeld/host/http";
import { projectDir } from "../../commands/compat/runner/cache.ts";
import { run, type Service, startService } from "../../commands/compat/runner/process.ts";

const blumPath = join(projectDir, "bin/blum");
const startMsMax = 180_000;
const variables = {
  registry: "BLUM_REGISTRY",
  connect: "BLUM_CONNECT",
  catalog: "BLUM_CATALOG",
  sql: "BLUM_GATEWAY",
  ksql: "BLUM_KSQL",
} as const;

export type StartedName = keyof typeof variables;

export interface SecureOptions {
  readonly services: readonly StartedName[];
  /** As for `--set`. */
  readonly settings?: readonly string[];
  /** The heap of each process. Default: Node's. */
  readonly heapMegabytes?: number;
}

export interface Called {
  readonly status: number;
  readonly text: string;
  readonly json: Record<string, unknown> | undefined;
}

const userPassword = (user: string): string => `${user}-secret`;

export class SecureStart implements AsyncDisposable {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "blumfeld-secure-")));
  readonly urls = new Map<string, string>();
  bootstrap = "";
  readonly #files = join(this.folder, "data-secure");
  readonly #logFile = join(this.folder, "blum.log");
  readonly #process: Service;
  #tls: TlsMaterial | null = null;
  readonly #http = new HttpClient({ tls: () => this.#tls });

  private constructor({ heapMegabytes, services, settings = [] }: SecureOptions) {
    const args = ["start", "--secure", "--json", "--no-console", "--listen", "127.0.0.1:0", "--data", "data"];
    const env = {
      ...(heapMegabytes && { NODE_OPTIONS: `--max-old-space-size=${heapMegabytes}` }),
      AWS_EC2_METADATA_DISABLED: "true",
    };
    // The budgets are measured at the processes of the services.
    const all = [
      blumPath,
      ...args,
      "--eager-services",
      "--with",
      services.join(),
      ...settings.flatMap((setting) => ["--set", setting]),
    ];
    this.#process = startService(process.execPath, all, { cwd: this.folder, env, logFile: this.#logFile });
  }

  static async begin(options: SecureOptions): Promise<SecureStart> {
    const start = new SecureStart(options);
    for (const end = Date.now() + startMsMax; start.urls.size < options.services.length; await sleep(100)) {
      for (const line of start.log
        .split("\n")
        .slice(0, -1)
        .filter((one) => one.includes('"ready":true'))) {
        const { bootstrap, service, url } = JSON.parse(line);
        if (service === undefined) start.bootstrap = bootstrap;
        else start.urls.set(service, url);
      }
      if (start.#process.exitCode() === undefined && Date.now() < end) continue;
      const { log } = start;
      await start[Symbol.asyncDispose]();
      throw new Error(`blum start has not become ready:\n${log}`);
    }
    start.#tls = {
      identities: [],
      trusted: [readFileSync(start.authority, "utf8")],
      versionMin: "TLSv1.2",
      versionMax: "TLSv1.3",
      ciphers: null,
      clientAuth: "none",
      isHostChecked: true,
    };
    return start;
  }

  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  /** The file with the certificate of the authority. */
  get authority(): string {
    return join(this.#files, "ca.pem");
  }

  /** The id of a service's process, or null while it has none. It needs Linux. */
  pidOf(service: StartedName): number | null {
    const { pid } = this.#process;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ");
    const found = children.find((child) =>
      readFileSync(`/proc/${child}/cmdline`, "utf8").includes(`\0${service}\0start`),
    );
    return found === undefined ? null : Number(found);
  }

  /** The file for `--command-config`. */
  configOf(user: string): string {
    return join(this.#files, `${user}.properties`);
  }

  passwordOf(user: string): string {
    return /password\\?="([^"]+)"/.exec(readFileSync(this.configOf(user), "utf8"))?.[1] ?? "";
  }

  /** The variables with which `blum` commands reach everything as this user. */
  environmentOf(user: string): Record<string, string> {
    const urls = Object.entries(variables).flatMap(([name, variable]) =>
      this.urls.has(name) ? [[variable, this.urls.get(name)]] : [],
    );
    return { ...Object.fromEntries(urls), BLUM_BOOTSTRAP: this.bootstrap, BLUM_COMMAND_CONFIG: this.configOf(user) };
  }

  async addUser(user: string): Promise<void> {
    const args = ["user", "set", user, "--login-file", this.configOf(user)];
    await this.must("admin", args, { BLUM_PASSWORD: userPassword(user) });
  }

  blum(user: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    return run(process.execPath, [blumPath, ...args], {
      cwd: this.folder,
      env: { ...this.environmentOf(user), ...env },
    });
  }

  /** Resolves with the command's output. Rejects if it fails. */
  async must(user: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
    const { code, output } = await this.blum(user, args, env);
    if (code !== 0) throw new Error(`blum ${args.join(" ")} as ${user}: ${output}`);
    return output;
  }

  /** `route`: a method and a path. A body that is no string is sent as JSON. */
  async call(user: string, service: StartedName, route: string, body?: unknown): Promise<Called> {
    const [method, path] = route.split(" ");
    const response = await callHttp(`${this.urls.get(service)}${path}`, {
      fetch: this.#http.fetch,
      method: method ?? "GET",
      headers: {
        authorization: basicAuthorization(`${user}:${this.passwordOf(user)}`),
        "content-type": "application/json",
      },
      body: body === undefined || typeof body === "string" ? (body ?? null) : JSON.stringify(body),
      timeoutMs: startMsMax,
    });
    return { status: response.status, text: response.text(), json: response.json() as Called["json"] };
  }

  /** Runs statements in a new session of the gateway. Resolves with the last page that has rows, or with the first error. */
  async sql(user: string, statements: readonly string[], pagesMax = 50): Promise<Called> {
    const opened = await this.call(user, "sql", "POST /v1/sessions", {});
    if (opened.status !== 200) return opened;
    const session = `/v1/sessions/${opened.json?.sessionHandle}`;
    let result = opened;
    try {
      for (const statement of statements) {
        result = await this.call(user, "sql", `POST ${session}/statements`, { statement });
        let next: unknown = `${session}/operations/${result.json?.operationHandle}/result/0`;
        for (let count = 0; next && result.status === 200 && count < pagesMax; count++) {
          const page = await this.call(user, "sql", `GET ${next}`);
          if (page.status !== 200 || page.text.includes('"fields"')) result = page;
          next = page.json?.nextResultUri;
        }
        if (result.status !== 200) break;
      }
      return result;
    } finally {
      await this.call(user, "sql", `DELETE ${session}`);
    }
  }

  /** For a service that no longer responds, and would delay a clean stop. */
  async kill(): Promise<void> {
    for (const service of this.urls.keys()) {
      const pid = this.pidOf(service as StartedName);
      if (pid !== null) process.kill(pid, "SIGKILL");
    }
    await this.#process.kill();
    await this[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#http.close();
    await this.#process.stop();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}
