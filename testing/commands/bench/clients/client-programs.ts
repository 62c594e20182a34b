// The clients that `npm run check -- bench clients` compares: how each is installed and started. All JavaScript clients
// run the same benchmarks (programs/work.mjs).
import { chmodSync, copyFileSync, existsSync, mkdirSync, readdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { clientHalf } from "../../../../tools/package/client-half.ts";
import { client as librdkafka } from "../../compat/librdkafka/client.ts";
import { client as platformatic } from "../../compat/platformatic-kafka/client.ts";
import { cached, projectDir } from "../../compat/runner/cache.ts";
import { fetchKafkaJars, javaCommand } from "../../compat/runner/kafka.ts";
import { mustRun } from "../../compat/runner/process.ts";

export type ClientMeasure = "produce" | "consume" | "singles" | "keyed" | "latency";

export type ClientJob = {
  readonly bootstrap: string;
  readonly topic: string;
  readonly measure: ClientMeasure;
  readonly count: number;
  readonly valueBytes: number;
  /** Only for the measurement `singles`: how many sends are in flight at the same time. */
  readonly atOnce: number;
  /** Only for the measurement `latency`: how many records are sent per second. */
  readonly perSecond: number;
};

/** What a client's program reports. Figures that it does not measure are absent. */
export type ClientResult = {
  readonly perSecond?: number;
  /** CPU time of the client's process per record. */
  readonly cpuMicros?: number;
  readonly p50?: number;
  readonly p99?: number;
  readonly residentMax?: number;
  readonly importMs?: number;
};

export type BenchClient = {
  readonly name: string;
  readonly measures: readonly ClientMeasure[];
  run(job: ClientJob): Promise<ClientResult>;
};

const here = dirname(fileURLToPath(import.meta.url));
const deadlineMs = 180_000;
const compileMsMax = 40 * 60_000;
const allMeasures: readonly ClientMeasure[] = ["produce", "consume", "singles", "keyed", "latency"];

async function runProgram(
  command: string,
  args: readonly string[],
  job: ClientJob,
  env: NodeJS.ProcessEnv = {},
): Promise<ClientResult> {
  const output = await mustRun(command, [...args, JSON.stringify(job)], { deadlineMs, env });
  const line = output
    .trim()
    .split("\n")
    .findLast((one) => one.startsWith("{"));
  if (line === undefined) throw new Error(`${args.at(-1)} told no result: ${output.slice(-500)}`);
  return JSON.parse(line) as ClientResult;
}

/** Copies the clients' programs into the folder in which the packages that they import are installed. */
function programsIn(folder: string): string {
  for (const name of readdirSync(join(here, "programs")))
    copyFileSync(join(here, "programs", name), join(folder, name));
  return folder;
}

/**
 * Builds Blumfeld's client below node_modules, where it finds the native module for checksums, as in a user's project. Without that module, a consumer spends
 * two fifths of its time on checksums.
 */
export async function openBlumfeld(): Promise<BenchClient> {
  const folder = join(projectDir, "node_modules", ".cache", "bench-blumfeld");
  mkdirSync(folder, { recursive: true });
  const bundle = join(folder, "client.mjs");
  await build({
    absWorkingDir: projectDir,
    entryPoints: ["client/index.ts"],
    outfile: bundle,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node20",
    logLevel: "warning",
    external: ["@node-rs/crc32", "@toondepauw/node-zstd", "lz4-napi", "snappy", "pino"],
    plugins: [clientHalf],
    banner: {
      js: 'import { createRequire as __createRequire } from "node:module"; const require = __createRequire(import.meta.url);',
    },
  });
  const program = join(programsIn(folder), "blumfeld.mjs");
  return {
    name: "blumfeld",
    measures: allMeasures,
    run: (job) => runProgram(process.execPath, [program], job, { CLIENT_BUNDLE: bundle }),
  };
}

export async function openKafkajs(): Promise<BenchClient> {
  const manifest = JSON.stringify({ private: true, type: "module", dependencies: { kafkajs: "2.2.4" } });
  const folder = await cached("bench-kafkajs", manifest, async (target) => {
    writeFileSync(join(target, "package.json"), manifest);
    await mustRun("npm", ["install", "--ignore-scripts", "--no-audit", "--no-fund", "--no-workspaces"], {
      cwd: target,
    });
  });
  const program = join(programsIn(folder), "kafkajs.mjs");
  const env = { KAFKAJS_NO_PARTITIONER_WARNING: "1" };
  return { name: "kafkajs", measures: allMeasures, run: (job) => runProgram(process.execPath, [program], job, env) };
}

/**
 * Installs node-rdkafka, librdkafka's binding for Node.js. Its package compiles librdkafka, which takes some minutes, and needs a C++ compiler. If Node.js is
 * installed with its headers, the package is compiled with these.
 */
export async function openNodeRdkafka(): Promise<BenchClient> {
  const manifest = JSON.stringify({ private: true, type: "module", dependencies: { "node-rdkafka": "3.6.1" } });
  const folder = await cached("bench-node-rdkafka", manifest, async (target) => {
    writeFileSync(join(target, "package.json"), manifest);
    const installation = dirname(dirname(realpathSync(process.execPath)));
    const hasHeaders = existsSync(join(installation, "include", "node", "node.h"));
    await mustRun("npm", ["install", "--no-audit", "--no-fund", "--no-workspaces"], {
      cwd: target,
      env: hasHeaders ? { npm_config_nodedir: installation } : {},
      deadlineMs: compileMsMax,
    });
  });
  const program = join(programsIn(folder), "node-rdkafka.mjs");
  return { name: "node-rdkafka", measures: allMeasures, run: (job) => runProgram(process.execPath, [program], job) };
}

/** Installs @platformatic/kafka. If the running Node.js is too old for it, the client runs with a newer one. */
export async function openPlatformatic(): Promise<BenchClient> {
  const { args, command } = await platformatic.prepare();
  if (command !== process.execPath) chmodSync(command, 0o755);
  const program = join(programsIn(dirname(args[0]!)), "platformatic.mjs");
  return { name: "platformatic", measures: allMeasures, run: (job) => runProgram(command, [program], job) };
}

export async function openLibrdkafka(): Promise<BenchClient> {
  const { command } = await librdkafka.prepare();
  const program = join(here, "programs", "librdkafka.py");
  return {
    name: "librdkafka",
    measures: ["produce", "consume"],
    run: (job) => runProgram(command, [program], job, { PYTHONDONTWRITEBYTECODE: "1" }),
  };
}

/** Prepares Kafka's own performance tools, which measure Kafka's Java client. */
export async function openJava(): Promise<BenchClient> {
  const { classPath, clientLogArguments } = await fetchKafkaJars();
  const java = ["-Xmx512m", ...clientLogArguments, "-cp", classPath];
  return {
    name: "java",
    measures: ["produce", "consume"],
    async run({ bootstrap, count, measure, topic, valueBytes }) {
      const options = { deadlineMs };
      if (measure === "produce") {
        const properties = ["--producer-props", `bootstrap.servers=${bootstrap}`, "linger.ms=5", "batch.size=65536"];
        const sizes = ["--num-records", `${count}`, "--record-size", `${valueBytes}`, "--throughput", "-1"];
        const tool = "org.apache.kafka.tools.ProducerPerformance";
        const output = await mustRun(
          javaCommand(),
          [...java, tool, "--topic", topic, ...sizes, ...properties],
          options,
        );
        return { perSecond: Number([...output.matchAll(/([\d.]+) records\/sec/g)].at(-1)?.[1]) };
      }
      const tool = "org.apache.kafka.tools.ConsumerPerformance";
      const args = ["--bootstrap-server", bootstrap, "--topic", topic, "--messages", `${count}`];
      const output = await mustRun(javaCommand(), [...java, tool, ...args], options);
      // The columns that ConsumerPerformance prints: start, end, MB, MB/s, messages, messages/s, rebalance ms, fetch ms, fetch MB/s, fetch messages/s
      const columns = output.trim().split("\n").at(-1)!.split(", ");
      return { perSecond: Number(columns[5]) };
    },
  };
}
