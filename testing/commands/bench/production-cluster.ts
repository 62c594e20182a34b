// The production set-up: three brokers, acks=all, TLS and SCRAM for clients and between brokers, zstd, 1,000
// partitions, Java's producer and a Java consumer group.
import { Admin } from "@blumfeld/client";
import { scramLoginModule } from "@blumfeld/core/security";
import { javaProgram } from "../compat/runner/java.ts";
import { startProgram } from "../compat/runner/process.ts";
import { BenchCluster } from "./cluster-nodes.ts";
import { createReplicatedTopic, writersOf } from "./cluster-topics.ts";
import { cpuSeconds } from "./process-figures.ts";
import { login, setPassword, tlsSettings } from "./secure-subject.ts";
import { warmCostOf } from "./steps.ts";
import type { SubjectName } from "./subject.ts";

export const productionTopic = "production";
export const productionTitle = "three nodes, acks=all, TLS and SCRAM, zstd, 1,000 partitions, Java's clients";
/** Three brokers of Apache Kafka and the clients hold this many records a second on two cores. */
export const productionRate = 5000;
const mechanism = "SCRAM-SHA-512";
const jaasConfig = `${scramLoginModule} required username="${login.user}" password="${login.password}";`;

type Report = { readonly records: number; readonly p50Ms: number; readonly p99Ms: number };
type Clients = AsyncDisposable & {
  readonly pid: number;
  /**
   * Produces so many records a second for so long, and resolves when the consumers have every record. A flushing
   * producer sends each batch in a request of its own, and waits for the response.
   */
  run(rate: number, seconds: number, mode?: "lingering" | "flushing"): Promise<Report>;
};
export type Production = AsyncDisposable & {
  readonly cluster: BenchCluster;
  readonly admin: Admin;
  readonly clients: Clients;
};

export type ProductionPlan = {
  readonly name: SubjectName;
  readonly command: string | undefined;
  /** Default: 1,000. */
  readonly partitionCount?: number | undefined;
  /** The options of the clients' JVM. Default: those of a short program, which has no optimizing compiler. */
  readonly jvm?: readonly string[];
  /** Further options of the JVMs of Apache Kafka's brokers. */
  readonly brokerJvm?: readonly string[];
};

/** Starts ProductionLoad.java. */
async function startClients(cluster: BenchCluster, authority: string, { jvm }: ProductionPlan): Promise<Clients> {
  const { args, command } = await javaProgram(["production-bench"], "ProductionLoad", { jvm });
  const settings = {
    "bootstrap.servers": cluster.loginServers,
    "security.protocol": "SASL_SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": authority,
    "sasl.mechanism": mechanism,
    "sasl.jaas.config": jaasConfig,
  };
  const pairs = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
  let take = (_: Report): void => {};
  const program = startProgram(command, [...args, productionTopic, ...pairs], {
    onLine: (line) => take(JSON.parse(line) as Report),
  });
  return {
    pid: program.pid,
    run: (rate, seconds, mode = "lingering") =>
      new Promise((resolve, reject) => {
        take = resolve;
        program.ended.then((code) =>
          reject(new Error(`Java's clients ended with ${code}: ${program.errors().slice(-1500)}`)),
        );
        program.write(`${rate} ${seconds} ${mode}`);
      }),
    async [Symbol.asyncDispose]() {
      program.signal("SIGKILL");
      await program.ended;
    },
  };
}

/** Starts the cluster and its clients. */
export async function startProduction(plan: ProductionPlan): Promise<Production> {
  const { partitionCount = 1000 } = plan;
  const tls = await tlsSettings();
  const properties = {
    ...tls.properties,
    "sasl.enabled.mechanisms": mechanism,
    "sasl.mechanism.inter.broker.protocol": mechanism,
    "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": jaasConfig,
  };
  const options = { properties, isSecure: true, heap: "1g", jvmOptions: plan.brokerJvm ?? [] };
  const cluster = await BenchCluster.start(plan.name, plan.command, options);
  const admin = new Admin({ bootstrapServers: cluster.bootstrapServers });
  let clients: Clients | undefined;
  const stop = async (): Promise<void> => {
    await clients?.[Symbol.asyncDispose]();
    await admin.close().finally(() => cluster.stop());
  };
  try {
    await setPassword(cluster.bootstrapServers);
    const leaders = await createReplicatedTopic(admin, productionTopic, partitionCount);
    await writersOf(cluster, productionTopic, leaders, partitionCount);
    clients = await startClients(cluster, tls.authority, plan);
    return { cluster, admin, clients, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

export async function withProduction<T>(plan: ProductionPlan, use: (production: Production) => Promise<T>): Promise<T> {
  await using production = await startProduction(plan);
  return await use(production);
}

export type Period = Report & {
  /** Until the consumers had the last record. */
  readonly seconds: number;
  readonly brokerCpuSeconds: number;
  /** The shares of a core that the brokers, their JVMs' compilers and the clients took, in this order. */
  readonly percents: readonly number[];
};

export async function timedPeriod({ clients, cluster }: Production, rate: number, seconds: number): Promise<Period> {
  const clientsBefore = cpuSeconds(clients.pid);
  const cost = await warmCostOf(cluster.pids, () => clients.run(rate, seconds));
  const percentOf = (cpu: number): number => (cpu / cost.seconds) * 100;
  return {
    ...cost.done,
    seconds: cost.seconds,
    brokerCpuSeconds: cost.cpu,
    percents: [percentOf(cost.cpu), cost.compilerPercent, percentOf(cpuSeconds(clients.pid) - clientsBefore)],
  };
}
