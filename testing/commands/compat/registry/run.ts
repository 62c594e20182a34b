// npm run check -- compat registry: tests Blumfeld's Schema Registry with registry clients of other projects. Each
// writes topics in its formats, then each reads all of them.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startRegistry } from "@blumfeld/registry";
import { startTarget, type Target } from "../runner/broker.ts";
import { compatDir } from "../runner/cache.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import { fetchArtifacts, fetchKafkaJars, javaCommand } from "../runner/kafka.ts";
import { npmProgram } from "../runner/npm.ts";
import { run } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";
import type { ClientReport } from "../runner/report.ts";

export const registryRun = "registry";
const folder = join(compatDir, registryRun);
const programMsMax = 180_000;
const avroVersion = "1.12.1";

interface RegistryClient {
  readonly name: string;
  /** The formats in which the client writes. */
  readonly formats: readonly string[];
  /** The formats that the client reads, including those that only other clients write. */
  readonly reads: readonly string[];
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd?: string;
}

async function prepareClients(): Promise<RegistryClient[]> {
  const python = await pythonFor("registry-venv", join(folder, "requirements.txt"));
  const js = await npmProgram(registryRun, {
    kafkajs: "2.2.4",
    "@kafkajs/confluent-schema-registry": "4.1.0",
    "@confluentinc/schemaregistry": "1.10.1",
  });
  const all = ["avro", "json", "protobuf"];
  // KafkaJS's registry client (@kafkajs/confluent-schema-registry) writes Protobuf in a form of its own, which no other client reads.
  const ofKafkaJs = ["avro", "json", "ownprotobuf"];
  const inNode = { command: process.execPath, cwd: js };
  return [
    {
      name: "python",
      formats: all,
      reads: all,
      command: python,
      args: [join(folder, "main.py")],
    },
    { name: "kafkajs", ...inNode, formats: ofKafkaJs, reads: ofKafkaJs, args: ["main.mjs", "kafkajs"] },
    { name: "confluent", ...inNode, formats: all, reads: all, args: ["main.mjs", "confluent"] },
    { name: "java", formats: [], reads: ["avro"], ...(await avroReader()) },
  ];
}

/** How to run AvroReader.java, which reads with Avro's own Java library. Java runs it from its source. */
async function avroReader(): Promise<Pick<RegistryClient, "command" | "args">> {
  const [avro, kafka] = await Promise.all([
    fetchArtifacts(`avro-${avroVersion}`, [`org.apache.avro:avro:${avroVersion}`]),
    fetchKafkaJars(),
  ]);
  const classPath = `${join(avro, "*")}:${kafka.classPath}`;
  return {
    command: javaCommand(),
    args: [...kafka.clientLogArguments, "-cp", classPath, join(folder, "AvroReader.java")],
  };
}

export async function runRegistry(options: {
  readonly target: Target;
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const clients = await prepareClients();
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-registry-"));
  const broker = await startTarget(options.target, join(workDir, "data"), { "group.initial.rebalance.delay.ms": 0 });
  const checks: Check[] = [];
  try {
    await using registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
    const step = async ({ args, command, cwd, name }: RegistryClient, ...rest: string[]): Promise<void> => {
      const result = await run(command, [...args, broker.bootstrap, registry.url, ...rest], {
        ...(cwd === undefined ? {} : { cwd }),
        deadlineMs: programMsMax,
      });
      if (options.verbose) options.say(`${name}\n${result.output}`);
      for (const check of parseChecks(result.output, result)) checks.push({ ...check, name: `${name} ${check.name}` });
    };
    for (const client of clients) if (client.formats.length > 0) await step(client, "write");
    const topics = clients.flatMap(({ formats, name }) =>
      formats.map((format) => ({ format, topic: `${name}-${format}` })),
    );
    for (const client of clients) {
      const known = topics.filter(({ format }) => client.reads.includes(format)).map(({ topic }) => topic);
      await step(client, ...(client.formats.length > 0 ? ["read"] : []), known.join(","));
    }
  } finally {
    await broker.stop();
    rmSync(workDir, { recursive: true, force: true });
  }
  return { client: registryRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}
