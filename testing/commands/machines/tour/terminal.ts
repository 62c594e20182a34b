// Runs `blum` commands in one folder, as a user does in a terminal. It uses nothing that only Unix has.
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { until as waitUntil } from "../../../support/waiting.ts";

/** Emulated machines are up to thirty times slower. */
const waitMsMax = 300_000;

export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  await waitUntil(holds, { what, timeout: waitMsMax, interval: 250 });
}

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  return new Promise<boolean>((resolve) => {
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
  }).finally(() => socket.destroy());
}

export class Terminal {
  readonly folder: string;
  /** What the latest `blum start` has printed. */
  serverOutput = "";
  readonly #command: readonly string[];
  readonly #env: NodeJS.ProcessEnv;
  #server: ChildProcessWithoutNullStreams | null = null;

  /** `command`: the program `blum` with its first arguments. */
  constructor(command: readonly string[], folder: string) {
    this.#command = command;
    this.folder = folder;
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("BLUM_"));
    this.#env = { ...Object.fromEntries(inherited), XDG_CONFIG_HOME: join(folder, ".config"), NO_COLOR: "1" };
  }

  get bootstrapServers(): string {
    return this.addressOf("blumfeld .*");
  }

  addressOf(title: string): string {
    return new RegExp(`^${title} ready on (\\S+)`, "m").exec(this.serverOutput)![1]!;
  }

  /** Runs `blum start` on free ports. Later commands get the variables that it prints. */
  async start(...args: string[]): Promise<void> {
    const server = this.#spawn(["start", "--listen", "0", ...args]);
    this.#server = server;
    this.serverOutput = "";
    for (const stream of [server.stdout, server.stderr])
      stream.setEncoding("utf8").on("data", (text) => {
        this.serverOutput += text;
      });
    const lastLine = args.includes("--with") ? /BLUM_REGISTRY.*\r?\n/ : / ready on \S+\s/;
    await until("blum start is ready", () => {
      if (server.exitCode !== null || server.signalCode !== null) throw new Error("blum start has ended");
      return lastLine.test(this.serverOutput);
    });
    this.#env.BLUM_BOOTSTRAP = this.bootstrapServers;
    for (const [, name, url] of this.serverOutput.matchAll(/(BLUM_\w+) ?= ?['"]?(https?:[\w/.:]+)/g))
      this.#env[name!] = url;
  }

  /** Kills only the command's own process. Its brokers and services must then end by themselves. */
  async kill(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    if (server?.kill("SIGKILL") !== true) return;
    await once(server, "exit");
    for (const [, port] of this.serverOutput.matchAll(/ ready on \S+:(\d+)/g))
      await until(`the port ${port} is closed`, async () => !(await isListening(Number(port))));
  }

  async attempt(args: readonly string[], input = ""): Promise<{ code: number | null; out: string; errors: string }> {
    const child = this.#spawn(args, waitMsMax);
    if (input !== "") child.stdin.write(input);
    child.stdin.end();
    const [out, errors, [code]] = await Promise.all([
      child.stdout.setEncoding("utf8").toArray(),
      child.stderr.setEncoding("utf8").toArray(),
      once(child, "close"),
    ]);
    return { code, out: out.join(""), errors: errors.join("") };
  }

  /** Resolves with the standard output, and rejects if the command fails. */
  async blum(args: readonly string[], input = ""): Promise<string> {
    const { code, errors, out } = await this.attempt(args, input);
    if (code !== 0) throw new Error(`blum ${args.join(" ")} has ended with ${code}:\n${out}${errors}`);
    return out;
  }

  #spawn(args: readonly string[], timeout?: number): ChildProcessWithoutNullStreams {
    const [program, ...first] = this.#command;
    return spawn(program!, [...first, ...args], { cwd: this.folder, env: this.#env, timeout });
  }
}
