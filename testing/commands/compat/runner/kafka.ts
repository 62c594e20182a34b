// Runs the real Apache Kafka: fetches its jars from Maven Central and starts a combined broker and controller. The compat runs use it to check that their own
// programs are correct, and the benchmark compares Blumfeld with it.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { metadataVersionNames, metadataVersions } from "@blumfeld/core/controller";
import { cached, inTurn, requireTool } from "./cache.ts";
import { freePort, mustRun, type Service, startService } from "./process.ts";
import { serverProperties, waitForBroker } from "./properties.ts";

export const kafkaVersion = "4.4.0";
/** The release before it. Connect and MirrorMaker stay at this one, from whose line their golden data is. */
export const previousKafkaVersion = "4.3.0";
/** The last release line before 4.0, which many clusters still run. */
export const olderKafkaVersion = "3.9.1";
const slf4jBindingVersion = "2.24.3";
/** The id of every cluster that is formatted here. */
export const clusterId = "4L6g3nShT-eMCtK--X86sw";
const here = dirname(fileURLToPath(import.meta.url));

/** The metadata.version with which a release of Kafka, such as 4.3.0, formats a cluster. It knows no later one. */
export function metadataVersionOfKafka(version = kafkaVersion): number {
  const prefix = version.replace(/\.\d+$/, "-IV");
  return metadataVersions.oldest + metadataVersionNames.findLastIndex((name) => name.startsWith(prefix));
}

function pom(artifacts: readonly string[]): string {
  const dependencies = artifacts.map((text) => {
    const [group, artifact, version, classifier] = text.split(":");
    const kind = classifier === undefined ? "" : `<classifier>${classifier}</classifier>`;
    return `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>${kind}</dependency>`;
  });
  return [
    '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>',
    "<groupId>blumfeld.compat</groupId><artifactId>kafka-jars</artifactId><version>1</version><dependencies>",
    ...dependencies,
    "</dependencies></project>\n",
  ].join("\n");
}

/** Fetches these artifacts ("group:name:version") and their dependencies with Maven into the cache entry `name`, once. Returns the folder of their jars. */
export async function fetchArtifacts(name: string, artifacts: readonly string[]): Promise<string> {
  const recipe = pom(artifacts);
  const dir = await cached(name, recipe, async (target) => {
    await requireTool("mvn", ["--version"], "Maven fetches Kafka's jars (Debian: apt-get install maven)");
    writeFileSync(join(target, "pom.xml"), recipe);
    const goal = ["-q", "-B", "-f", join(target, "pom.xml"), "dependency:copy-dependencies"];
    // Two Maven processes must not write to the same local repository.
    await inTurn("maven", () => mustRun("mvn", [...goal, `-DoutputDirectory=${join(target, "libs")}`]));
  });
  return join(dir, "libs");
}

/** The folder with the jars of these Kafka artifacts and their dependencies. */
function fetchJars(name: string, artifacts: readonly string[], version = kafkaVersion): Promise<string> {
  return fetchArtifacts(`${name}-${version}`, [
    ...artifacts.map((artifact) => `org.apache.kafka:${artifact}:${version}`),
    `org.apache.logging.log4j:log4j-slf4j-impl:${slf4jBindingVersion}`,
  ]);
}

/** The class path of Kafka Streams. It is separate from the broker's jars because it contains RocksDB, which only Streams programs need. */
export async function fetchStreamsJars(): Promise<string> {
  return join(await fetchJars("kafka-streams", ["kafka-streams"]), "*");
}

/** The command that runs `java` or `javac`: the one in JAVA_HOME if that is set, otherwise the one on the PATH. */
export function javaCommand(name: "java" | "javac" = "java"): string {
  return process.env.JAVA_HOME === undefined ? name : join(process.env.JAVA_HOME, "bin", name);
}

export type KafkaJars = {
  /** The folder that contains all jars of Apache Kafka. */
  readonly dir: string;
  /** The class path, as `java -cp` takes it. */
  readonly classPath: string;
  /** `-D` arguments for a broker's JVM that print warnings and errors of Kafka's logging to standard error. */
  readonly logArguments: readonly string[];
  /** `-D` arguments for the JVMs of clients and tools. With these arguments, Kafka's logging prints only errors, to standard error. */
  readonly clientLogArguments: readonly string[];
};

/** Fetches Kafka's jars (broker, tools, shell, logging) with Maven into the cache, once. */
export async function fetchKafkaJars(version = kafkaVersion): Promise<KafkaJars> {
  await requireTool(javaCommand(), ["-version"], "Java 25 or newer is needed");
  const libs = await fetchJars("kafka", ["kafka_2.13", "kafka-tools", "kafka-shell"], version);
  return {
    dir: libs,
    classPath: join(libs, "*"),
    logArguments: [`-Dlog4j2.configurationFile=${join(here, "log4j2.properties")}`],
    clientLogArguments: [`-Dlog4j2.configurationFile=${join(here, "log4j2-client.properties")}`],
  };
}

export type KafkaOptions = {
  /** Kafka's version. Default: `kafkaVersion`. */
  version?: string;
  /** The JVM's maximum heap size, as in `-Xmx`. Default: 700m. With `heapFixed`, it is also the initial size. */
  heap?: string;
  heapFixed?: boolean;
  /** Further JVM arguments, such as the choice of a garbage collector. */
  jvmArguments?: readonly string[];
  /** Keys of server.properties. They override the settings that every run uses (see properties.ts). */
  properties?: Readonly<Record<string, string | number>>;
  /** The port of the PLAINTEXT listener. Default: a free port. */
  port?: number;
  /** The data directory. Default: a new folder under the system's temporary folder, which `stop` removes. */
  dataDir?: string;
  /** Further arguments for the storage tool, such as `--initial-controllers`. */
  formatArguments?: readonly string[];
};

export type RunningBroker = {
  /** The broker's address, `127.0.0.1:port`. */
  readonly bootstrap: string;
  readonly dataDir: string;
  readonly pid: number;
  /** The exit code once the process has ended. */
  exitCode(): number | undefined;
  /** Returns what the process has printed so far. */
  log(): string;
  /** The properties file with which the broker was started. */
  readonly propertiesFile: string;
  /** Ends the broker with SIGTERM, or with SIGKILL after `graceMs`, and removes a temporary folder. Resolves with how it ended. */
  stop(graceMs?: number): Promise<{ code: number; killed: boolean }>;
  /** Stops the broker but keeps its data directory, so that a tool can read it or `start` can use the same `dataDir`. */
  halt(graceMs?: number): Promise<{ code: number; killed: boolean }>;
  /** Removes the data directory if it is a temporary one. Call this after `halt`, which keeps the directory. */
  remove(): void;
};

/** Makes a `RunningBroker` of a broker process, and waits until it answers ApiVersions. */
export async function runningBroker(
  parts: { service: Service; port: number; dataDir: string; workDir: string; propertiesFile: string; logFile: string },
  readyMsMax: number,
): Promise<RunningBroker> {
  const { service, port, dataDir, workDir, propertiesFile, logFile } = parts;
  const log = (): string => (existsSync(logFile) ? readFileSync(logFile, "utf8") : "");
  const remove = (): void => rmSync(workDir, { recursive: true, force: true });
  try {
    await waitForBroker(port, readyMsMax, () => service.exitCode());
  } catch (error) {
    await service.kill();
    const text = `${error instanceof Error ? error.message : error}\n${log().slice(-4000)}`;
    remove();
    throw new Error(text);
  }
  return {
    bootstrap: `127.0.0.1:${port}`,
    dataDir,
    pid: service.pid,
    exitCode: () => service.exitCode(),
    log,
    propertiesFile,
    remove,
    halt: (graceMs) => service.stop(graceMs),
    async stop(graceMs) {
      const result = await service.stop(graceMs);
      remove();
      return result;
    },
  };
}

/** Runs one of Kafka's command line tools. Returns its output; throws if the exit code is not 0. */
export async function runKafkaTool(mainClass: string, args: readonly string[], version?: string): Promise<string> {
  const { clientLogArguments, classPath } = await fetchKafkaJars(version);
  const jvm = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", ...clientLogArguments, "-cp", classPath];
  return mustRun(javaCommand(), [...jvm, mainClass, ...args], { deadlineMs: 90_000 });
}

/** Formats an empty data directory and starts a combined Apache Kafka node on it. Resolves when the node answers. */
export async function startKafka(options: KafkaOptions = {}): Promise<RunningBroker> {
  const jars = await fetchKafkaJars(options.version);
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-kafka-"));
  const dataDir = options.dataDir ?? join(workDir, "data");
  const port = options.port ?? (await freePort());
  const propertiesFile = join(workDir, "server.properties");
  mkdirSync(dataDir, { recursive: true });
  const text = serverProperties({ port, controllerPort: await freePort(), dataDir, properties: options.properties });
  writeFileSync(propertiesFile, text);
  const java = javaCommand();
  const common = [...jars.logArguments, "-cp", jars.classPath];
  if (!existsSync(join(dataDir, "meta.properties"))) {
    const format = ["format", "-t", clusterId, "-c", propertiesFile, ...(options.formatArguments ?? [])];
    await runKafkaTool("kafka.tools.StorageTool", format, options.version);
  }
  const heap = options.heap ?? "700m";
  const heapArguments = [`-Xmx${heap}`, ...(options.heapFixed === true ? [`-Xms${heap}`] : [])];
  const logFile = join(workDir, "kafka.log");
  const jvmArguments = [...heapArguments, ...(options.jvmArguments ?? []), ...common];
  const service = startService(java, [...jvmArguments, "kafka.Kafka", propertiesFile], { cwd: workDir, logFile });
  return runningBroker({ service, port, dataDir, workDir, propertiesFile, logFile }, 90_000);
}
