// A broker in a process of its own, whose housekeeping runs at once.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { ClientOptions } from "@blumfeld/client";
import { blum } from "../service-process.ts";

/** Runs `blum` with `--json`, and resolves with its first line. */
export async function startBlum(words: readonly string[], cwd: string, variables: Record<string, string> = {}) {
  const child = spawn(process.execPath, [blum, ...words, "--json", "--log-level", "error"], {
    cwd,
    env: { ...process.env, ...variables },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  const first = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next();
  if (first.done === true) throw new Error(`blum ${words.join(" ")} ended before it was ready`);
  return {
    pid: child.pid!,
    ready: JSON.parse(first.value) as { readonly bootstrap: string; readonly url: string },
    async [Symbol.asyncDispose]() {
      child.kill("SIGTERM");
      await exited;
    },
  };
}

export async function startBrokerProcess({ isSecure = false } = {}) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bench-"));
  const settings = ["log.cleaner.backoff.ms=100", "group.initial.rebalance.delay.ms=0"].flatMap((one) => [
    "--set",
    one,
  ]);
  const words = ["start", "--listen", "0", "--no-console", "--data", "data", ...settings];
  const broker = await startBlum(isSecure ? [...words, "--secure"] : words, folder);
  return {
    folder,
    client: { bootstrapServers: broker.ready.bootstrap, ...(isSecure && loginIn(join(folder, "data-secure"))) },
    async [Symbol.asyncDispose]() {
      await broker[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true });
    },
  };
}

function loginIn(folder: string): Pick<ClientOptions, "sasl" | "tls"> {
  const read = (name: string): string => readFileSync(join(folder, name), "utf8");
  const password = /^sasl.password=(.*)$/m.exec(read("admin.librdkafka"))![1]!;
  return { tls: { ca: read("ca.pem") }, sasl: { mechanism: "SCRAM-SHA-512", username: "admin", password } };
}
