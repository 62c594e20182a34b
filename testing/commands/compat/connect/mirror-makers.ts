// Runs MirrorMaker 2 and this project's `connect-mirror-maker` with the same mm2.properties. Also reads the translated offsets of a group through MirrorMaker's
// own class `RemoteClusterUtils`.
import { join } from "node:path";
import { compatDir, projectDir } from "../runner/cache.ts";
import { fetchArtifacts, fetchKafkaJars, javaCommand, previousKafkaVersion } from "../runner/kafka.ts";
import { mustRun, type Service, startService } from "../runner/process.ts";
import type { WorkerKind } from "./workers.ts";

const jvm = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

export function fetchMirrorMaker(): Promise<string> {
  return fetchArtifacts(`kafka-mirror-${previousKafkaVersion}`, [
    ...["connect-mirror", "connect-runtime"].map((artifact) => `org.apache.kafka:${artifact}:${previousKafkaVersion}`),
    "org.apache.logging.log4j:log4j-slf4j-impl:2.24.3",
  ]);
}

/** The mm2.properties that copy one topic between two single brokers. Its copy is called `from.TOPIC`. */
export function mirrorProperties(from: string, to: string, topic: string): Readonly<Record<string, string | number>> {
  const ofTopics = ["", "offset-syncs.topic.", "checkpoints.topic.", "heartbeats.topic."];
  const ofStorage = ["config.storage.", "offset.storage.", "status.storage."];
  return {
    clusters: "from, to",
    "from.bootstrap.servers": from,
    "to.bootstrap.servers": to,
    "from->to.enabled": "true",
    "from->to.topics": topic,
    // Without this setting, MirrorMaker 2 searches every jar for plug-ins, which takes far longer.
    "plugin.discovery": "service_load",
    ...Object.fromEntries([...ofTopics, ...ofStorage].map((prefix) => [`${prefix}replication.factor`, 1])),
  };
}

/** Starts MirrorMaker 2 or this project's `connect-mirror-maker`. Its log goes to `logFile`. `jvmOptions` are for MirrorMaker 2. */
export async function startMirrorMaker(
  kind: WorkerKind,
  propertiesFile: string,
  logFile: string,
  jvmOptions: readonly string[] = jvm,
): Promise<Service> {
  if (kind === "blumfeld") {
    const args = [join(projectDir, "bin", "blum"), "connect-mirror-maker", propertiesFile];
    return startService(process.execPath, args, { logFile });
  }
  const { logArguments } = await fetchKafkaJars();
  const program = ["-cp", join(await fetchMirrorMaker(), "*"), "org.apache.kafka.connect.mirror.MirrorMaker"];
  return startService(javaCommand(), [...jvmOptions, ...logArguments, ...program, propertiesFile], { logFile });
}

export interface RemoteGroup {
  readonly upstream: readonly string[];
  /** The group's translated offsets, by `TOPIC-PARTITION`. */
  readonly offsets: Readonly<Record<string, number>>;
}

/**
 * Asks MirrorMaker's class `RemoteClusterUtils` about the target cluster at `bootstrap`: which clusters are mirrored to it, and the translated offsets of a
 * group of the cluster `source`.
 */
export async function remoteGroup(bootstrap: string, source: string, group: string): Promise<RemoteGroup> {
  const { clientLogArguments } = await fetchKafkaJars();
  const program = join(compatDir, "connect", "RemoteOffsets.java");
  const args = [...jvm, ...clientLogArguments, "-cp", join(await fetchMirrorMaker(), "*"), program];
  const lines = (await mustRun(javaCommand(), [...args, bootstrap, source, group])).split("\n");
  const told = (word: string): string[][] =>
    lines.filter((line) => line.startsWith(`${word} `)).map((line) => line.split(" ").slice(1));
  return {
    upstream: told("upstream").map(([name]) => name!),
    offsets: Object.fromEntries(told("offset").map(([place, offset]) => [place!, Number(offset)])),
  };
}
