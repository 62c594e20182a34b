// A broker in a process of its own, whose housekeeping runs at once.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClientOptions } from "@blumfeld/client";
import { spawnBlum } from "../../../support/started-process.ts";

/** Runs `blum` with `--json`, and resolves with its first line. */
export async function startBlum(words: readonly string[], cwd: string, variables: Record<string, string> = {}) {
  const env = { ...process.env, ...variables };
  const started = spawnBlum([...words, "--json", "--log-level", "error"], { cwd, env, showsErrors: true });
  const ready = JSON.parse(await started.line()) as { readonly bootstrap: string; readonly url: string };
  return Object.assign(started, { ready });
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
