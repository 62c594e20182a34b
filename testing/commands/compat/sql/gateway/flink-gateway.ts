// Flink's real SQL gateway with a Flink cluster behind it, and Flink's JDBC driver. Their jars come from Maven Central.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { cached, compatDir } from "../../runner/cache.ts";
import { flinkVersion } from "../../runner/flink.ts";
import { fetchJava17 } from "../../runner/java.ts";
import { fetchArtifacts } from "../../runner/kafka.ts";
import { freePort, mustRun, startService } from "../../runner/process.ts";

const artifacts = [
  ...["sql-gateway", "sql-jdbc-driver", "table-planner_2.12", "table-runtime", "clients", "json", "connector-base"].map(
    (name) => `org.apache.flink:flink-${name}:${flinkVersion}`,
  ),
  "org.apache.flink:flink-sql-connector-kafka:5.1.0-2.3",
  "org.slf4j:slf4j-nop:1.7.36",
];
const startMsMax = 180_000;
const pollMs = 200;

export interface FlinkGateway extends AsyncDisposable {
  readonly url: string;
  /** The address of the cluster's REST API, which lists the jobs. */
  readonly clusterUrl: string;
}

/** The arguments of `java` that come before the name of a class of this folder. */
export async function javaArguments(): Promise<string[]> {
  const jars = join(await fetchArtifacts(`flink-gateway-${flinkVersion}`, artifacts), "*");
  const sources = ["FlinkGateway", "JdbcQueries"].map((name) => join(compatDir, "sql", "gateway", `${name}.java`));
  const recipe = [flinkVersion, ...sources.map((source) => readFileSync(source, "utf8"))].join("\n");
  const classes = await cached("flink-gateway-classes", recipe, async (target) => {
    await mustRun(join(await fetchJava17(), "javac"), ["-proc:none", "-cp", jars, "-d", target, ...sources]);
  });
  const open = ["java.util", "java.lang", "java.util.concurrent"].map(
    (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
  );
  // These programs handle a few rows, so Java's optimizing compiler would cost more time than it saves.
  const quickStart = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
  return ["-Xmx1g", "-Dfile.encoding=UTF-8", ...quickStart, ...open, "-cp", `${classes}:${jars}`];
}

/** Starts the cluster and its gateway, and waits until the gateway answers. Their files and their log go to `folder`. */
export async function startFlinkGateway(folder: string): Promise<FlinkGateway> {
  const java = await javaArguments();
  const port = await freePort();
  const clusterPort = await freePort();
  const logFile = join(folder, "flink-gateway.log");
  const args = [...java, `-Djava.io.tmpdir=${folder}`, "FlinkGateway", `${port}`, `${clusterPort}`, folder];
  const service = startService(join(await fetchJava17(), "java"), args, { logFile });
  const url = `http://127.0.0.1:${port}`;
  const deadlineMs = Date.now() + startMsMax;
  while (!(await isAnswering(url))) {
    if (service.exitCode() !== undefined || Date.now() > deadlineMs) {
      await service.kill();
      throw new Error(`Flink's SQL gateway has not started:\n${readFileSync(logFile, "utf8").slice(-3000)}`);
    }
    await sleep(pollMs);
  }
  return { url, clusterUrl: `http://127.0.0.1:${clusterPort}`, [Symbol.asyncDispose]: () => service.kill() };
}

const isAnswering = (url: string): Promise<boolean> =>
  fetch(`${url}/info`, { signal: AbortSignal.timeout(startMsMax) }).then(
    ({ ok }) => ok,
    () => false,
  );
