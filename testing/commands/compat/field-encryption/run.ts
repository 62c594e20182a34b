// npm run check -- compat field-encryption: Confluent's Python client reads the fields that our serdes have encrypted, and the
// reverse, in every format and algorithm, with and without rotation. Each side creates the data keys of its own topics.

import { deepStrictEqual, ok } from "node:assert";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startRegistry } from "@blumfeld/registry";
import { RegistryClient } from "@blumfeld/registry/client";
import { encrypting, taggedFormats } from "@blumfeld/registry/test-support/tagged-schemas.ts";
import { startTarget, type Target } from "../runner/broker.ts";
import { compatDir } from "../runner/cache.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import { run } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";
import type { ClientReport } from "../runner/report.ts";

export const fieldEncryptionRun = "field-encryption";
const folder = join(compatDir, fieldEncryptionRun);
const secret = "the secret of both sides";

interface Case {
  readonly name: string;
  readonly format: keyof typeof taggedFormats;
  /** The topics in which our side and theirs write first. */
  readonly ours: string;
  readonly theirs: string;
  readonly value: unknown;
  /** The records in Base64: ours, and theirs in each of the two topics. */
  readonly record: string;
  readonly answer?: string;
  readonly sameKey?: string;
}

const withBuffers = (value: object): object =>
  Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name, one instanceof Uint8Array ? Buffer.from(one) : one]),
  );

async function writeCases(registry: RegistryClient): Promise<Case[]> {
  const cases: Case[] = [];
  for (const format of ["avro", "json", "protobuf"] as const)
    for (const algorithm of ["AES128_GCM", "AES256_GCM", "AES256_SIV"])
      for (const days of ["0", "30"]) {
        const { schema, serde, value } = taggedFormats[format];
        const name = `${format}.${algorithm}.${days}`;
        const ours = `ours.${name}`;
        const theirs = `theirs.${name}`;
        for (const topic of [ours, theirs]) {
          const params = {
            "encrypt.kek.name": topic,
            "encrypt.dek.algorithm": algorithm,
            "encrypt.dek.expiry.days": days,
          };
          await registry.register(`${topic}-value`, { ...schema, ruleSet: encrypting(params) });
        }
        const writer = serde({ registry });
        const context = { topic: ours, part: "value" } as const;
        await writer.prepareWrite!(value, context);
        const record = Buffer.from(writer.serialize(value, context) as Uint8Array).toString("base64");
        cases.push({ name, format, ours, theirs, value: withBuffers(value), record });
      }
  return cases;
}

async function readCase(
  registry: RegistryClient,
  { answer, format, name, record, sameKey, theirs }: Case,
): Promise<void> {
  const { serde, value } = taggedFormats[format];
  const bytes = Buffer.from(answer ?? "", "base64");
  for (const each of [bytes, Buffer.from(record, "base64")]) ok(!each.includes("hidden"), "a record has clear text");
  const reader = serde({ registry });
  const context = { topic: theirs, part: "value" } as const;
  const headers = { header: () => undefined };
  await reader.prepareRead!(bytes, context, headers);
  const found = reader.deserialize(bytes, context, headers) as Record<string, unknown>;
  for (const [field, wanted] of Object.entries(value))
    deepStrictEqual(withBuffers({ [field]: found[field] }), withBuffers({ [field]: wanted }));
  if (format === "avro" && name.includes("SIV")) deepStrictEqual(sameKey, record);
}

export async function runFieldEncryption(options: {
  readonly target: Target;
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const python = await pythonFor("field-encryption-venv", join(folder, "requirements.txt"));
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-field-encryption-"));
  const broker = await startTarget(options.target, join(workDir, "data"), { "group.initial.rebalance.delay.ms": 0 });
  const checks: Check[] = [];
  try {
    await using server = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
    const registry = new RegistryClient({ url: server.url, keys: { secret } });
    const file = join(workDir, "cases.json");
    writeFileSync(file, JSON.stringify(await writeCases(registry)));
    const result = await run(python, [join(folder, "main.py"), server.url, file], {
      env: { LOCAL_SECRET: secret },
      deadlineMs: 180_000,
    });
    if (options.verbose) options.say(result.output);
    const lines = [result.output];
    for (const one of JSON.parse(readFileSync(file, "utf8")) as Case[])
      lines.push(
        await readCase(registry, one).then(
          () => `ok blumfeld reads ${one.name}`,
          (error: Error) => `FAIL blumfeld reads ${one.name}: ${error.message.replace(/\s+/g, " ")}`,
        ),
      );
    checks.push(...parseChecks(lines.join("\n"), result));
  } finally {
    await broker.stop();
    rmSync(workDir, { recursive: true, force: true });
  }
  return { client: fieldEncryptionRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
