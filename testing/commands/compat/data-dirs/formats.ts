// npm run check -- compat formats: whoever has formatted a directory and whoever has run on it first, both Blumfeld and
// Apache Kafka must run on it next, with the users and feature levels that it was formatted with.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { blum } from "../../released/nodes.ts";
import { releasedBuild, releasedCommits } from "../../released/release.ts";
import { Checklist } from "../members/cluster.ts";
import { startByCommand } from "../runner/broker.ts";
import { projectDir } from "../runner/cache.ts";
import { judge } from "../runner/checks.ts";
import { clusterId, type RunningBroker, runKafkaTool, startKafka } from "../runner/kafka.ts";
import { freePort } from "../runner/process.ts";
import { serverProperties } from "../runner/properties.ts";
import type { ClientReport } from "../runner/report.ts";
import { firstRecordArguments, Visits } from "./first-records.ts";

/** "release" is 0.3, which has left the first records of Kafka's tool out of the metadata log. */
type Runner = "ours" | "kafka" | "release";
/** The runners that use one copy of a formatted directory, one after another. */
type Chain = readonly Runner[];

const oursFirst: readonly Chain[] = [
  ["ours", "ours"],
  ["ours", "kafka", "ours"],
];
const eitherFirst: readonly Chain[] = [...oursFirst, ["kafka", "ours", "kafka"]];

/** By who formats: Kafka's tool, one of the two commands of `blum`, or the first start. */
const chainsByFormatter = {
  kafka: [...eitherFirst, ["release", "ours", "kafka", "ours"]],
  "kafka-storage": eitherFirst,
  storage: eitherFirst,
  start: oursFirst,
} satisfies Record<string, readonly Chain[]>;

interface Format {
  readonly name: string;
  readonly formatter: keyof typeof chainsByFormatter;
  readonly isDynamic: boolean;
}

const formats = (Object.keys(chainsByFormatter) as Format["formatter"][]).flatMap((formatter) =>
  ["static", "dynamic"].map(
    (quorum): Format => ({ name: `formats-${formatter}-${quorum}`, formatter, isDynamic: quorum === "dynamic" }),
  ),
);
export const formatRuns = formats.map(({ name }) => name);

interface Options {
  readonly command: string;
  readonly keep: boolean;
  readonly say: (line: string) => void;
}

/** The voters of a dynamic quorum are stored with their ports, so all runners of a directory have the same. */
interface Node {
  readonly port: number;
  readonly loginPort: number;
  readonly properties: Readonly<Record<string, string>>;
}

const logTailBytesMax = 2_000;

async function nodeOf({ isDynamic }: Format): Promise<Node> {
  const port = await freePort();
  const loginPort = await freePort();
  const controllerPort = await freePort();
  const controller = `127.0.0.1:${controllerPort}`;
  const listeners = `PLAINTEXT://127.0.0.1:${port},LOGIN://127.0.0.1:${loginPort},CONTROLLER://${controller}`;
  const properties = {
    listeners,
    "advertised.listeners": listeners,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "SCRAM-SHA-512",
    "listener.name.login.scram-sha-512.sasl.jaas.config":
      "org.apache.kafka.common.security.scram.ScramLoginModule required;",
    "controller.quorum.voters": isDynamic ? "" : `1@${controller}`,
    "controller.quorum.bootstrap.servers": isDynamic ? controller : "",
  };
  return { port, loginPort, properties };
}

async function formatDirectory({ formatter, isDynamic }: Format, node: Node, dataDir: string): Promise<void> {
  mkdirSync(dataDir);
  if (formatter === "start") return;
  const file = `${dataDir}.properties`;
  writeFileSync(file, serverProperties({ ...node, controllerPort: 0, dataDir }));
  const args = ["format", "-t", clusterId, "-c", file, ...firstRecordArguments, ...(isDynamic ? ["--standalone"] : [])];
  await (formatter === "kafka"
    ? runKafkaTool("kafka.tools.StorageTool", args)
    : blum(projectDir, [formatter, ...args]));
}

async function start(runner: Runner, node: Node, dataDir: string, command: string): Promise<RunningBroker> {
  const options = { dataDir, port: node.port, properties: node.properties };
  if (runner === "ours") return startByCommand(command, options);
  if (runner === "kafka")
    return startKafka({ ...options, heap: "384m", jvmArguments: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"] });
  const program = join(await releasedBuild(releasedCommits[3]), "bin", "blum");
  return startByCommand(`node '${program}' start --config {props}`, options);
}

/** Returns an empty string if every runner has found what it should, otherwise what the first one has not. */
async function passOn(chain: Chain, visits: Visits, start: (runner: Runner) => Promise<RunningBroker>) {
  for (const [at, runner] of chain.entries()) {
    let broker: RunningBroker | undefined;
    try {
      broker = await start(runner);
      await visits.visit();
      const { code, killed } = await broker.halt();
      if (killed || ![0, 143].includes(code)) throw new Error(`it did not stop cleanly (exit code ${code})`);
    } catch (error) {
      return `${at + 1}. ${runner}: ${String(error)}\n${broker?.log().slice(-logTailBytesMax) ?? ""}`;
    } finally {
      await broker?.stop(0);
    }
  }
  return "";
}

async function runFormat(format: Format, { command, keep, say }: Options): Promise<ClientReport> {
  const startedMs = performance.now();
  const list = new Checklist(format.name);
  const root = mkdtempSync(join(tmpdir(), "blumfeld-compat-formats-"));
  const formatted = join(root, "formatted");
  try {
    const node = await nodeOf(format);
    await formatDirectory(format, node, formatted);
    for (const chain of chainsByFormatter[format.formatter]) {
      const dataDir = join(root, chain.join("-"));
      cpSync(formatted, dataDir, { recursive: true });
      const visits = new Visits({ ...node, ...format, hasFirstRecords: format.formatter !== "start" });
      const wrong = await passOn(chain, visits, (runner) => start(runner, node, dataDir, command));
      list.note(chain.join(", then "), wrong);
      say(`${format.name}: ${chain.join(", then ")}: ${wrong === "" ? "ok" : `FAIL ${wrong}`}`);
    }
  } catch (error) {
    list.note("format", String(error));
  } finally {
    if (keep) say(`kept ${root}`);
    else rmSync(root, { recursive: true, force: true });
  }
  return { client: format.name, outcomes: judge(list.checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

export async function runFormats(options: Options, names: ReadonlySet<string>): Promise<ClientReport[]> {
  const reports: ClientReport[] = [];
  for (const format of formats) if (names.has(format.name)) reports.push(await runFormat(format, options));
  return reports;
}
