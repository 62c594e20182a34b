// Turns the options of an embedding program or the command line into the settings of one node. Reads the properties file if one is given, and the files that
// placeholders in the settings refer to.

import { resolve } from "node:path";
import { mebibyte } from "@blumfeld/core/base";
import {
  type BrokerSettings,
  encodingWarnings,
  formatHostAndPort,
  isSecretBrokerSetting,
  parseBrokerSettings,
  parseHostAndPort,
  parseListener,
  parseProperties,
  type SettingProblem,
  SettingsRefused,
} from "@blumfeld/core/model/settings";
import { FileDisk } from "@blumfeld/host/disk";
import { resolvePlaceholders } from "@blumfeld/host/security";

export { SettingsRefused };

export interface NodeOptions {
  /** "memory" keeps nothing after `close`; "file" writes Kafka's files to `dataDirectory`. Default "file". */
  readonly storage?: "memory" | "file" | undefined;
  /** Sets log.dirs. Default: `blumfeld-data` in the working directory. */
  readonly dataDirectory?: string | undefined;
  /** The address that the broker listens on. Default 127.0.0.1. */
  readonly host?: string | undefined;
  /**
   * Whether the listeners on 127.0.0.1 also listen on ::1, which `localhost` means on some machines. Default: true,
   * unless `host`, `propertiesFile` or the setting `listeners` is given.
   */
  readonly bothLoopbacks?: boolean | undefined;
  /** The port that the broker listens on; 0 takes a free one. Default 9092. */
  readonly port?: number | undefined;
  /** Kafka's settings by name. They override those in the properties file. */
  readonly properties?: Readonly<Record<string, string | number | boolean>> | undefined;
  /** The path of a server.properties, read as Kafka reads it. Without one, the node is a cluster of its own, broker and controller in one. */
  readonly propertiesFile?: string | undefined;
}

export const defaultPort = 9092;
export const defaultHost = "127.0.0.1";
export const defaultDataDirectory = "blumfeld-data";
/**
 * The default directories of clusters: the first for `startCluster`, the second for `blum start --brokers`. They differ from a single node's, because nodes
 * must not share a directory.
 */
export const defaultClusterDirectory = "blumfeld-data-cluster";
export const defaultBrokersDirectory = "blumfeld-data-brokers";
/** The data directory of a node with memory storage. It exists only on the disk in memory and is never created on the machine. */
const memoryDirectory = "/memory";

/** The defaults without a properties file: broker and controller in one node, and internal topics with a single replica. */
const singleNode: Readonly<Record<string, string>> = {
  "process.roles": "broker,controller",
  "node.id": "1",
  "controller.listener.names": "CONTROLLER",
  "controller.quorum.bootstrap.servers": "127.0.0.1:0",
  "offsets.topic.replication.factor": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "share.coordinator.state.topic.replication.factor": "1",
  "share.coordinator.state.topic.min.isr": "1",
  "group.initial.rebalance.delay.ms": "0",
};

export interface NodeConfiguration {
  readonly settings: BrokerSettings;
  readonly warnings: readonly SettingProblem[];
}

/** Turns the options into the node's settings. Throws SettingsRefused if a setting is invalid, and DiskError if the properties file cannot be read. */
export function configureNode(options: NodeOptions): NodeConfiguration {
  const { file, own, problems, warnings } = givenSettings(options);
  const pairs = new Map<string, string>();
  if (file === null) {
    for (const [name, value] of Object.entries(singleNode)) pairs.set(name, value);
    const listen = formatHostAndPort(options.host ?? defaultHost, options.port ?? defaultPort);
    pairs.set("listeners", `PLAINTEXT://${listen},CONTROLLER://127.0.0.1:0`);
    pairs.set(
      "log.dirs",
      options.storage === "memory" ? memoryDirectory : resolve(options.dataDirectory ?? defaultDataDirectory),
    );
  } else {
    for (const [name, value] of file) pairs.set(name, value);
    if (options.dataDirectory !== undefined) pairs.set("log.dirs", resolve(options.dataDirectory));
    if (options.host !== undefined || options.port !== undefined) moveListener(pairs, options);
  }
  for (const [name, value] of own) pairs.set(name, value);
  const outcome = parseBrokerSettings(pairs);
  if (!outcome.ok) {
    // A setting may be refused because its placeholder was not resolved. The warning about the placeholder says why, so add this warning to the error.
    const reasons = warnings.filter(({ name }) => outcome.problems.some((refused) => refused.name === name));
    throw new SettingsRefused([...problems, ...reasons, ...outcome.problems]);
  }
  if (problems.length > 0) throw new SettingsRefused(problems);
  return { settings: outcome.settings, warnings: [...warnings, ...outcome.warnings] };
}

export function hasBothLoopbacks({ bothLoopbacks, host, properties, propertiesFile }: NodeOptions): boolean {
  return bothLoopbacks ?? (host ?? propertiesFile ?? properties?.listeners) === undefined;
}

interface GivenSettings {
  /** The settings from the properties file. Null without a file. */
  readonly file: ReadonlyMap<string, string> | null;
  /** Settings from the program or the command line. */
  readonly own: ReadonlyMap<string, string>;
  readonly problems: readonly SettingProblem[];
  readonly warnings: readonly SettingProblem[];
}

/**
 * Reads the properties file and the program's properties, and resolves the placeholders in both. Either may declare the config providers. Throws DiskError if
 * the file cannot be read.
 */
function givenSettings({ properties = {}, propertiesFile }: NodeOptions): GivenSettings {
  const own = new Map(Object.entries(properties).map(([name, value]) => [name, String(value)]));
  const source = propertiesFile === undefined ? null : new FileDisk().readFile(propertiesFile, propertiesBytesMax);
  const file = new Map(source === null ? [] : parseProperties(source).map(({ name, value }) => [name, value]));
  const options = { declarations: new Map([...file, ...own]), isSecret: isSecretBrokerSetting };
  const ofFile = resolvePlaceholders(file, options);
  const ofProgram = resolvePlaceholders(own, options);
  const encoding = source === null ? [] : encodingWarnings(propertiesFile!, source, isSecretBrokerSetting);
  // Problems with a setting in the file are reported only if the program does not override that setting.
  const counts = ({ name }: SettingProblem): boolean => !own.has(name);
  return {
    file: source === null ? null : ofFile.pairs,
    own: ofProgram.pairs,
    problems: [...ofFile.problems.filter(counts), ...ofProgram.problems],
    warnings: [...[...encoding, ...ofFile.warnings].filter(counts), ...ofProgram.warnings],
  };
}

/** If `propertiesFile` names a file that is larger than this, the file is not read, because it cannot be a properties file. */
export const propertiesBytesMax = 4 * mebibyte;

/** Gives the first listener for clients the host and port from the options. */
function moveListener(pairs: Map<string, string>, options: NodeOptions): void {
  const controllers = (pairs.get("controller.listener.names") ?? "").split(",").map((name) => name.trim());
  const texts = (pairs.get("listeners") ?? "PLAINTEXT://:9092").split(",").map((text) => text.trim());
  const at = texts.findIndex((text) => !controllers.includes(parseListener(text)?.listenerName ?? ""));
  const old = at < 0 ? null : parseListener(texts[at]!);
  if (old === null) return;
  const host = options.host ?? old.host;
  texts[at] = `${old.listenerName}://${formatHostAndPort(host, options.port ?? old.port)}`;
  pairs.set("listeners", texts.join(","));
  pairs.delete("advertised.listeners");
}

/** Parses `HOST:PORT`, `:PORT` or `PORT`, as `--listen` and `--metrics` take it. Returns null for anything else. */
export function parseAddress(text: string, fallbackHost = defaultHost): { host: string; port: number } | null {
  const parsed = parseHostAndPort(/^\d+$/.test(text) ? `:${text}` : text);
  return parsed === null ? null : { host: parsed.host === "" ? fallbackHost : parsed.host, port: parsed.port };
}
