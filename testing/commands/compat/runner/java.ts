// Compiles the Java programs of the compat folder against Kafka's jars, again only when their sources change.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { cached, compatDir, requireTool } from "./cache.ts";
import type { Program } from "./client.ts";
import { fetchFromConda } from "./conda.ts";
import { fetchKafkaJars, fetchStreamsJars, javaCommand, kafkaVersion } from "./kafka.ts";
import { mustRun } from "./process.ts";

/**
 * Returns the folder of the programs of Java 17, for the peers that do not support a newer one. Flink's answers also depend on it, because later versions
 * print some doubles with other digits.
 */
export const fetchJava17 = (): Promise<string> => fetchFromConda("java-17", "openjdk=17");

/**
 * Compiles the Java sources in these folders of testing/commands/compat, and returns the program that runs `mainClass`. The first folder gives the cache entry
 * its name. `streams` adds Kafka Streams. `jvm`: the options of the JVM. Default: those with which a short program starts fast.
 */
export async function javaProgram(
  folders: readonly string[],
  mainClass: string,
  options: { readonly streams?: boolean; readonly jvm?: readonly string[] } = {},
): Promise<Program> {
  const kafkaJars = await fetchKafkaJars();
  const streams = options.streams === true ? `${await fetchStreamsJars()}:` : "";
  const jars = { ...kafkaJars, classPath: `${streams}${kafkaJars.classPath}` };
  const sources = folders.flatMap((folder) => {
    const dir = join(compatDir, folder);
    const names = readdirSync(dir).filter((name) => name.endsWith(".java"));
    return names.sort().map((name) => join(dir, name));
  });
  const hash = createHash("sha256").update(kafkaVersion);
  for (const source of sources) hash.update(readFileSync(source));
  const dir = await cached(`${folders[0]}-classes`, hash.digest("hex"), async (target) => {
    await requireTool(javaCommand("javac"), ["-version"], "a JDK 25 or newer is needed");
    await mustRun(javaCommand("javac"), [
      "-Xlint:-options",
      "-cp",
      jars.classPath,
      "-d",
      join(target, "classes"),
      ...sources,
    ]);
  });
  const jvm = options.jvm ?? ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-Xshare:auto"];
  const classPath = `${join(dir, "classes")}:${jars.classPath}`;
  return { command: javaCommand(), args: [...jvm, ...jars.clientLogArguments, "-cp", classPath, mainClass] };
}
