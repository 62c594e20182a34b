// Runs SQL scripts on the real Apache Flink, as a cluster inside one Java process. Its jars come from Maven Central.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cached, compatDir } from "./cache.ts";
import type { Program } from "./client.ts";
import { fetchJava17 } from "./java.ts";
import { fetchArtifacts } from "./kafka.ts";
import { mustRun } from "./process.ts";

export const flinkVersion = "2.3.0";
const flinkArtifacts = [
  ...[
    ...["table-planner_2.12", "table-runtime", "table-api-java-bridge", "clients"],
    ...["connector-base", "connector-files", "json", "csv", "avro"],
  ].map((name) => `org.apache.flink:flink-${name}:${flinkVersion}`),
  "org.apache.flink:flink-sql-connector-kafka:5.1.0-2.3",
  "org.slf4j:slf4j-nop:1.7.36",
];

/**
 * Returns the Java program that runs a script with Flink SQL. The script's file is the last argument. The program ends when all jobs of the script have ended.
 */
export const flinkProgram = (): Promise<Program> => programOf("RunScript", 2048);

/** Returns the Java program that keeps a Flink cluster running, and runs the statements from its standard input there: see flink/RunStatements.java. */
export const flinkSessionProgram = (heapMegabytes: number): Promise<Program> =>
  programOf("RunStatements", heapMegabytes);

async function programOf(mainClass: string, heapMegabytes: number): Promise<Program> {
  const jars = await fetchArtifacts(`flink-${flinkVersion}`, flinkArtifacts);
  const jdk = await fetchJava17();
  const path = readdirSync(jars)
    .map((name) => join(jars, name))
    .join(":");
  const folder = join(compatDir, "runner", "flink");
  const sources = readdirSync(folder).map((name) => join(folder, name));
  const recipe = [flinkVersion, ...sources.map((source) => readFileSync(source, "utf8"))].join("\n");
  const classes = await cached("flink-classes", recipe, async (target) => {
    await mustRun(join(jdk, "javac"), ["-cp", path, "-d", target, ...sources]);
  });
  const open = ["java.util", "java.lang", "java.util.concurrent"].map(
    (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
  );
  return {
    command: join(jdk, "java"),
    args: [`-Xmx${heapMegabytes}m`, ...open, "-cp", `${classes}:${path}`, mainClass],
  };
}
