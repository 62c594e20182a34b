// Starts Connect workers in processes of their own: this project's, and Apache Kafka's in Java. Both get the same properties.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { projectDir } from "../runner/cache.ts";
import { fetchArtifacts, fetchKafkaJars, javaCommand, previousKafkaVersion } from "../runner/kafka.ts";
import { freePort, startService } from "../runner/process.ts";

export type WorkerKind = "blumfeld" | "java";

const startMsMax = 180_000;
const askMsMax = 90_000;

export interface WorkerPlan {
  readonly kind: WorkerKind;
  /** The folder for the worker's properties and its log. */
  readonly folder: string;
  readonly bootstrap: string;
  /** Workers of the same group share their connectors. Each group has its own three topics. */
  readonly group: string;
  /** Further properties of the worker. */
  readonly properties?: Readonly<Record<string, string | number>>;
  /** If this is set, the worker runs in standalone mode, with the connectors of these properties files. */
  readonly connectorFiles?: readonly string[];
  /** The JVM's heap, such as `-Xmx512m`. Default: the heap that Kafka's own start script for a worker sets. */
  readonly heap?: readonly string[];
  /** Folders with further jars for the class path of Java's worker. */
  readonly jars?: readonly string[];
}

export interface ConnectWorker extends AsyncDisposable {
  readonly kind: WorkerKind;
  /** The worker's name in the states of connectors and tasks. */
  readonly id: string;
  readonly pid: number;
  /** The time from the start of the process to the first answer with a list of connectors. */
  readonly readySeconds: number;
  /** Sends a request to the REST API and returns the answer's JSON, or null if the answer is empty. Throws if the answer is an error. */
  ask(method: string, path: string, body?: unknown): Promise<unknown>;
  /** Ends the worker with SIGTERM. Resolves when it has stored its offsets and left its group. */
  stop(): Promise<void>;
}

/** Fetches Apache Kafka's Connect worker with its file connectors. Returns the folder of the jars. */
export async function fetchJavaWorker(): Promise<string> {
  const artifacts = ["connect-runtime", "connect-file", "connect-json"];
  return fetchArtifacts(`kafka-connect-${previousKafkaVersion}`, [
    ...artifacts.map((artifact) => `org.apache.kafka:${artifact}:${previousKafkaVersion}`),
    "org.apache.logging.log4j:log4j-slf4j-impl:2.24.3",
  ]);
}

export const propertiesText = (entries: Readonly<Record<string, string | number>>): string =>
  Object.entries(entries)
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");

function workerProperties(plan: WorkerPlan, port: number): Readonly<Record<string, string | number>> {
  const { bootstrap, connectorFiles, group, properties } = plan;
  const shared = {
    "group.id": group,
    "config.storage.topic": `${group}-configs`,
    "offset.storage.topic": `${group}-offsets`,
    "status.storage.topic": `${group}-status`,
    "config.storage.replication.factor": 1,
    "offset.storage.replication.factor": 1,
    "status.storage.replication.factor": 1,
    "scheduled.rebalance.max.delay.ms": 0,
  };
  return {
    "bootstrap.servers": bootstrap,
    listeners: `http://127.0.0.1:${port}`,
    "rest.advertised.host.name": "127.0.0.1",
    "key.converter": "org.apache.kafka.connect.storage.StringConverter",
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    // Without this setting, Java's worker searches every jar for plug-ins, which takes far longer.
    "plugin.discovery": "service_load",
    ...(connectorFiles === undefined ? shared : {}),
    ...properties,
  };
}

async function commandOf(plan: WorkerPlan, file: string): Promise<readonly [command: string, args: readonly string[]]> {
  const isAlone = plan.connectorFiles !== undefined;
  const files = [file, ...(plan.connectorFiles ?? [])];
  if (plan.kind === "blumfeld") {
    const name = isAlone ? "connect-standalone" : "connect-distributed";
    return [process.execPath, [join(projectDir, "bin", "blum"), name, ...files]];
  }
  const libraries = await fetchJavaWorker();
  const { logArguments } = await fetchKafkaJars();
  const jvm = [
    ...(plan.heap ?? ["-Xms256M", "-Xmx2G"]),
    ...logArguments,
    "-cp",
    [libraries, ...(plan.jars ?? [])].map((jars) => join(jars, "*")).join(":"),
  ];
  const name = isAlone ? "ConnectStandalone" : "ConnectDistributed";
  return [javaCommand(), [...jvm, `org.apache.kafka.connect.cli.${name}`, ...files]];
}

/**
 * Whether the worker answers with a list of connectors. This is asked every few milliseconds while the worker's start is measured, so it does not use `fetch`,
 * which would take much of the processor from the worker.
 */
function listsConnectors(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    const request = get(`${url}/connectors`, { agent: false }, (answer) => resolve(answer.resume().statusCode === 200));
    // A connection is refused until the worker listens, so this error only means that it is not ready yet.
    request.on("error", () => resolve(false));
  });
}

/** Starts a worker. Resolves when its REST API lists connectors. */
export async function startWorker(plan: WorkerPlan): Promise<ConnectWorker> {
  const port = await freePort();
  const id = `127.0.0.1:${port}`;
  mkdirSync(plan.folder, { recursive: true });
  const file = join(plan.folder, `worker-${port}.properties`);
  const logFile = join(plan.folder, `worker-${port}.log`);
  writeFileSync(file, propertiesText(workerProperties(plan, port)));
  const [command, args] = await commandOf(plan, file);
  const startedMs = performance.now();
  const service = startService(command, args, { cwd: plan.folder, logFile });
  const url = `http://${id}`;
  while (!(await listsConnectors(url))) {
    if (service.exitCode() !== undefined || performance.now() - startedMs > startMsMax) {
      await service.kill();
      throw new Error(`the ${plan.kind} worker does not answer:\n${readFileSync(logFile, "utf8").slice(-2000)}`);
    }
    await delay(10);
  }
  const readySeconds = (performance.now() - startedMs) / 1000;
  return {
    kind: plan.kind,
    id,
    pid: service.pid,
    readySeconds,
    async ask(method, path, body) {
      const headers = { "content-type": "application/json" };
      const request = { method, headers, ...(body === undefined ? {} : { body: JSON.stringify(body) }) };
      const answer = await fetch(url + path, { ...request, signal: AbortSignal.timeout(askMsMax) });
      const text = await answer.text();
      if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
      return text === "" ? null : JSON.parse(text);
    },
    async stop() {
      const { killed } = await service.stop();
      if (killed) throw new Error(`the ${plan.kind} worker did not end by itself`);
    },
    async [Symbol.asyncDispose]() {
      await service.kill();
    },
  };
}
