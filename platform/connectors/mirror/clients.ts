// The Kafka clients of both clusters: which settings they get from the connector's configuration. As in MirrorMaker 2, later lines override earlier ones:
//
//   source.cluster.…     for every client of the source cluster
//   consumer.…           for every consumer; also producer.… and admin.…
//   source.consumer.…    for the consumers of the source cluster, and so on
import {
  Admin,
  adminOptionsFromProperties,
  type ClientKind,
  type ClientOptions,
  Consumer,
  type ConsumerOptions,
  consumerOptionsFromProperties,
  Producer,
  producerOptionsFromProperties,
  settingsFor,
} from "@blumfeld/client";
import type { Config, ConfigProblem, OwnerLogin } from "@blumfeld/connect";

export type Cluster = "source" | "target";
type Kind = Extract<ClientKind, "admin" | "consumer" | "producer">;

/** What is needed to create the Kafka clients of a connector or task. */
export interface ClientSource {
  readonly config: Config;
  /** The connector's name. */
  readonly connector: string;
  readonly logger: NonNullable<ClientOptions["logger"]>;
  readonly ownerLogin?: OwnerLogin | undefined;
}

export function adminOf(from: ClientSource, cluster: Cluster): Admin {
  const timeoutMs = Number(from.config["admin.timeout.ms"] ?? 60_000);
  const { options } = adminOptionsFromProperties(clientSettings(from.config, cluster, "admin"));
  return new Admin({ ...common(from), apiTimeoutMs: timeoutMs, ...options, ...loginOf(from, cluster, "admin") });
}

/** A consumer that belongs to no group: the mirror stores its offsets itself. */
export function consumerOf(
  from: ClientSource,
  cluster: Cluster,
  watch?: Pick<ConsumerOptions, "onCopy" | "onGap"> | null,
): Consumer {
  return new Consumer({
    onGap: watch?.onGap,
    onCopy: watch?.onCopy,
    ...common(from),
    ...consumerOptions(from.config, cluster),
    ...loginOf(from, cluster, "consumer"),
  });
}

export function producerOf(from: ClientSource, cluster: Cluster): Producer {
  const { options } = producerOptionsFromProperties(clientSettings(from.config, cluster, "producer"));
  return new Producer({ ...common(from), ...options, ...loginOf(from, cluster, "producer") });
}

/** Whether the records of aborted transactions are left out. By default they are mirrored too. */
export function readsCommitted(config: Config): boolean {
  return consumerOptions(config, "source").isolationLevel === "read_committed";
}

/** Checks the settings of the Kafka clients that the connector needs for both clusters. Returns what is wrong with them. */
export function clientProblems(config: Config): ConfigProblem[] {
  const checks: readonly [Cluster, () => unknown][] = [
    ["source", () => adminOptionsFromProperties(clientSettings(config, "source", "admin"))],
    ["source", () => consumerOptions(config, "source")],
    ["target", () => adminOptionsFromProperties(clientSettings(config, "target", "admin"))],
  ];
  return checks.flatMap(([cluster, check]) => {
    try {
      check();
      return [];
    } catch (error) {
      const name = `${cluster}.cluster.bootstrap.servers`;
      return [{ name, message: `a client of the ${cluster} cluster cannot be made: ${(error as Error).message}` }];
    }
  });
}

function common({ connector, logger }: ClientSource): Pick<ClientOptions, "clientId" | "logger"> {
  return { clientId: connector, logger };
}

const loginOf = ({ config, ownerLogin }: ClientSource, cluster: Cluster, kind: Kind) =>
  ownerLogin?.(clientSettings(config, cluster, kind));

function consumerOptions(config: Config, cluster: Cluster): ConsumerOptions {
  const settings = clientSettings(config, cluster, "consumer");
  settings.delete("group.id");
  settings.delete("group.instance.id");
  settings.delete("enable.auto.commit");
  if (!settings.has("auto.offset.reset")) settings.set("auto.offset.reset", "earliest");
  return consumerOptionsFromProperties(settings).options;
}

function clientSettings(config: Config, cluster: Cluster, kind: Kind): Map<string, string> {
  const behind = (prefix: string): [string, string][] =>
    Object.entries(config).flatMap(([name, value]) =>
      name.startsWith(prefix) ? [[name.slice(prefix.length), value]] : [],
    );
  const all = new Map([...behind(`${cluster}.cluster.`), ...behind(`${kind}.`), ...behind(`${cluster}.${kind}.`)]);
  return new Map(settingsFor(kind, all).settings);
}
