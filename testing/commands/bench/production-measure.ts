// Measures the whole of a production cluster's work at once: three brokers, acks=all, TLS and SCRAM for clients and
// between brokers, zstd, 1,000 partitions, Java's producer and a Java consumer group, at a fixed rate.
import { Admin } from "@blumfeld/client";
import { scramLoginModule } from "@blumfeld/core/security";
import { javaProgram } from "../compat/runner/java.ts";
import { startProgram } from "../compat/runner/process.ts";
import { BenchCluster } from "./cluster-nodes.ts";
import { createReplicatedTopic, mustBeInSync, writersOf } from "./cluster-topics.ts";
import type { ClusterMeasure } from "./measure.ts";
import { cpuSeconds } from "./process-figures.ts";
import { login, setPassword, tlsSettings } from "./secure-subject.ts";
import { clusterMegabytes, compilerFigure, loadFigure, warmCostOf } from "./steps.ts";

const topic = "production";
/** Three brokers of Apache Kafka and the clients hold this rate on two cores. */
const recordsPerSecond = 5000;
const mechanism = "SCRAM-SHA-512";
const jaasConfig = `${scramLoginModule} required username="${login.user}" password="${login.password}";`;

/** At this rate V8 compiles for as long as the JVM does, so both brokers get the same warm-up. */
type Sizes = { readonly seconds: number; readonly warmUpSeconds: number };
type Report = { readonly records: number; readonly p50Ms: number; readonly p99Ms: number };
type Clients = AsyncDisposable & {
  readonly pid: number;
  /** Produces for so long, and resolves when the consumers have every record. */
  run(seconds: number): Promise<Report>;
};

/** Starts ProductionLoad.java. */
async function startClients(cluster: BenchCluster, authority: string, secondsMax: number): Promise<Clients> {
  const { args, command } = await javaProgram(["production-bench"], "ProductionLoad");
  const settings = {
    "bootstrap.servers": cluster.secureBootstrapServers,
    "security.protocol": "SASL_SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": authority,
    "sasl.mechanism": mechanism,
    "sasl.jaas.config": jaasConfig,
  };
  const pairs = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
  let take = (_: Report): void => {};
  const program = startProgram(command, [...args, topic, `${recordsPerSecond}`, `${secondsMax}`, ...pairs], {
    onLine: (line) => take(JSON.parse(line) as Report),
  });
  return {
    pid: program.pid,
    run: (seconds) =>
      new Promise((resolve, reject) => {
        take = resolve;
        program.ended.then((code) =>
          reject(new Error(`Java's clients ended with ${code}: ${program.errors().slice(-1500)}`)),
        );
        program.write(`${seconds}`);
      }),
    async [Symbol.asyncDispose]() {
      program.signal("SIGKILL");
      await program.ended;
    },
  };
}

async function measureClients({ pids }: BenchCluster, clients: Clients, sizes: Sizes): Promise<number[]> {
  await clients.run(sizes.warmUpSeconds);
  const clientsBefore = cpuSeconds(clients.pid);
  const { compilerPercent, cpu, done, seconds } = await warmCostOf(pids, () => clients.run(sizes.seconds));
  const shares = [(cpu / seconds) * 100, compilerPercent, ((cpuSeconds(clients.pid) - clientsBefore) / seconds) * 100];
  return [done.records / cpu, done.p50Ms, done.p99Ms, clusterMegabytes(pids), done.records / seconds, ...shares];
}

export function productionMeasure(command: string | undefined, sizes: Sizes): ClusterMeasure {
  return {
    name: "production",
    title: "three nodes, acks=all, TLS and SCRAM, zstd, 1,000 partitions, Java's clients",
    figures: [
      { name: "records for each CPU second of the brokers", unit: "", better: "higher", ratio: 2.5 },
      { name: "end-to-end p50", unit: "ms", better: "lower" },
      { name: "end-to-end p99", unit: "ms", better: "lower", ratio: 1 },
      { name: "RSS of the three", unit: "MB", better: "lower", ratio: 0.2 },
      { name: "records", unit: "/s", better: "higher", least: 0.95 * recordsPerSecond },
      { name: "brokers' CPU", unit: "% of a core", better: "lower" },
      compilerFigure,
      loadFigure,
    ],
    async run(name) {
      const tls = await tlsSettings();
      const properties = {
        ...tls.properties,
        "sasl.enabled.mechanisms": mechanism,
        "sasl.mechanism.inter.broker.protocol": mechanism,
        "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": jaasConfig,
      };
      const cluster = await BenchCluster.start(name, command, { properties, isSecure: true, heap: "1g" });
      try {
        await setPassword(cluster.bootstrapServers);
        await using admin = new Admin({ bootstrapServers: cluster.bootstrapServers });
        await writersOf(cluster, topic, await createReplicatedTopic(admin, topic, 1000), 1000);
        const secondsMax = sizes.warmUpSeconds + sizes.seconds;
        await using clients = await startClients(cluster, tls.authority, secondsMax);
        const values = await measureClients(cluster, clients, sizes);
        await mustBeInSync(admin, topic);
        return values;
      } finally {
        await cluster.stop();
      }
    },
  };
}
