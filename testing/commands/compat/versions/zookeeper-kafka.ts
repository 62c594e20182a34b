// A real Kafka broker from before KRaft with the ZooKeeper that it needs, from the jars on Maven Central.
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fetchArtifacts, javaCommand, type RunningBroker, runningBroker } from "../runner/kafka.ts";
import { freePort, type Service, startService } from "../runner/process.ts";

const readyMsMax = 120_000;

/** The Maven artifacts of each release: Kafka for the Scala version that it was built for, and a ZooKeeper that runs on current Java. */
export const zooKeeperReleases: Readonly<Record<string, readonly string[]>> = {
  "2.1.1": ["org.apache.kafka:kafka_2.12:2.1.1", "org.apache.zookeeper:zookeeper:3.5.9"],
  "2.8.2": ["org.apache.kafka:kafka_2.13:2.8.2"],
};

export async function startZooKeeperKafka(
  version: string,
  properties: Readonly<Record<string, string | number>> = {},
): Promise<RunningBroker> {
  const artifacts = zooKeeperReleases[version] ?? [`org.apache.kafka:kafka_2.13:${version}`];
  const libs = await fetchArtifacts(`kafka-zookeeper-${version}`, artifacts);
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-zookeeper-kafka-"));
  const dataDir = join(workDir, "data");
  mkdirSync(dataDir);
  const port = await freePort();
  const zooKeeperPort = await freePort();
  const start = (mainClass: string, heap: string, settings: Readonly<Record<string, string | number>>): Service => {
    const file = join(workDir, `${mainClass}.properties`);
    const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`);
    writeFileSync(file, lines.join(""));
    const jvm = [`-Xmx${heap}`, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.jmx.log4j.disable=true"];
    const command = [...jvm, "-cp", join(libs, "*"), mainClass, file];
    return startService(javaCommand(), command, { cwd: workDir, logFile: join(workDir, `${mainClass}.log`) });
  };
  const zooKeeper = start("org.apache.zookeeper.server.quorum.QuorumPeerMain", "200m", {
    dataDir: join(workDir, "zookeeper"),
    clientPort: zooKeeperPort,
    clientPortAddress: "127.0.0.1",
    "admin.enableServer": "false",
  });
  const service = start("kafka.Kafka", "500m", {
    "broker.id": 1,
    "zookeeper.connect": `127.0.0.1:${zooKeeperPort}`,
    // Allow the broker this long to connect, because ZooKeeper may still be starting.
    "zookeeper.connection.timeout.ms": 60_000,
    listeners: `PLAINTEXT://127.0.0.1:${port}`,
    "log.dirs": dataDir,
    "offsets.topic.replication.factor": 1,
    "offsets.topic.num.partitions": 4,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
    "transaction.state.log.num.partitions": 4,
    "group.initial.rebalance.delay.ms": 0,
    ...properties,
  });
  const both: Service = {
    ...service,
    stop: async (graceMs) => {
      const ended = await service.stop(graceMs);
      await zooKeeper.stop(graceMs);
      return ended;
    },
    kill: async () => {
      await Promise.all([service.kill(), zooKeeper.kill()]);
    },
  };
  const logFile = join(workDir, "kafka.Kafka.log");
  const propertiesFile = join(workDir, "kafka.Kafka.properties");
  return runningBroker({ service: both, port, dataDir, workDir, propertiesFile, logFile }, readyMsMax);
}
