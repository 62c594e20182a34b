// Interprets kcat's arguments and translates librdkafka's settings to those of Kafka's Java clients.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseProperties } from "@blumfeld/core/model/settings";
import { bootstrapOf, securityPropertiesOf } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";

export interface KcatFlags {
  readonly P?: boolean;
  readonly C?: boolean;
  readonly L?: boolean;
  readonly Q?: boolean;
  /** The id of the group to join. */
  readonly G?: string;
  readonly t?: readonly string[];
  readonly p?: string;
  readonly b?: string;
  readonly D: string;
  readonly K?: string;
  readonly k?: string;
  readonly c?: string;
  readonly m: string;
  readonly F?: string;
  readonly X?: readonly string[];
  readonly q?: boolean;
  readonly z?: string;
  readonly H?: readonly string[];
  readonly l?: boolean;
  readonly T?: boolean;
  readonly Z?: boolean;
  readonly o?: readonly string[];
  readonly e?: boolean;
  readonly f?: string;
  readonly J?: boolean;
  readonly s?: readonly string[];
  readonly profile?: string;
}

export type KcatMode = "produce" | "consume" | "group" | "list" | "query";

export function usage(message: string, nextStep: string): CliFailure {
  return new CliFailure(message, nextStep, exitCode.failed);
}

/** Returns the mode that the options select. Without one, kcat consumes if standard input is a terminal, and produces otherwise. */
export function modeOf(flags: KcatFlags, isInputTerminal: boolean): KcatMode {
  const given: KcatMode[] = [];
  if (flags.P === true) given.push("produce");
  if (flags.C === true) given.push("consume");
  if (flags.L === true) given.push("list");
  if (flags.Q === true) given.push("query");
  if (flags.G !== undefined) given.push("group");
  if (given.length > 1) throw usage("Do not mix modes", "give one of -P, -C, -L, -Q and -G GROUP");
  return given[0] ?? (isInputTerminal ? "consume" : "produce");
}

export function topicOf(flags: KcatFlags): string {
  const topic = flags.t?.at(-1);
  if (topic === undefined) throw usage("-t <topic> missing", "name a topic: blum kcat -C -t orders");
  return topic;
}

export function messageCountMax(flags: KcatFlags): number {
  const count = Number(flags.c ?? 0);
  if (!Number.isSafeInteger(count) || count < 0) throw usage(`-c ${flags.c} is not a valid count`, "write it as -c 10");
  return count === 0 ? Number.POSITIVE_INFINITY : count;
}

/** Parses `\n`, `\t` and `\x1f` in kcat's delimiters. */
export function delimiterOf(text: string): Buffer {
  const bytes = text.replace(/\\(?:([nrt])|x([0-9a-fA-F]{1,2}))/g, (_, letter: string | undefined, hex: string) =>
    letter === undefined ? String.fromCharCode(Number.parseInt(hex, 16)) : { n: "\n", r: "\r", t: "\t" }[letter]!,
  );
  return Buffer.from(bytes);
}

/** The Java names of librdkafka's settings. Null: the setting has no effect here. */
const names: Readonly<Record<string, string | null>> = {
  "metadata.broker.list": "bootstrap.servers",
  "sasl.mechanisms": "sasl.mechanism",
  "request.required.acks": "acks",
  "compression.codec": "compression.type",
  "queue.buffering.max.ms": "linger.ms",
  "message.timeout.ms": "delivery.timeout.ms",
  "message.send.max.retries": "retries",
  "fetch.wait.max.ms": "fetch.max.wait.ms",
  "fetch.message.max.bytes": "max.partition.fetch.bytes",
  "auto.commit.enable": "enable.auto.commit",
  "auto.commit.interval.ms": "auto.commit.interval.ms",
  "socket.timeout.ms": "request.timeout.ms",
  "api.version.request": null,
  "broker.version.fallback": null,
  "broker.address.family": null,
  "enable.partition.eof": null,
  "log.connection.close": null,
  "queue.buffering.max.messages": null,
  "queue.buffering.max.kbytes": null,
  "statistics.interval.ms": null,
  "topic.metadata.refresh.fast.interval.ms": null,
  "topic.metadata.refresh.interval.ms": null,
  debug: null,
};

const lingerMsDefault = 5;
const requestMsDefault = 30_000;

const offsetResets: Readonly<Record<string, string>> = {
  smallest: "earliest",
  beginning: "earliest",
  largest: "latest",
  end: "latest",
  error: "none",
};

/**
 * The settings of a client, by their Java names. They come from `-F` or `KCAT_CONFIG`, from `-X` and `-b`, and from what all `blum` commands use for the
 * connection, such as the current profile.
 */
export function propertiesOf(
  io: CliIo,
  flags: KcatFlags,
  role: "producer" | "consumer" | "admin",
): Record<string, string> {
  const given = new Map<string, string>();
  const path = flags.F ?? io.environment.KCAT_CONFIG ?? defaultConfig(io);
  if (path !== undefined && path !== "-" && path !== "none")
    for (const { name, value } of parseProperties(readFileSync(path))) given.set(name, value);
  for (const text of flags.X ?? []) {
    const at = text.indexOf("=");
    if (at < 1) throw usage(`Expected -X property=value, not ${text}`, "write it as -X linger.ms=5");
    given.set(text.slice(0, at).replace(/^topic\./, ""), text.slice(at + 1));
  }
  const connection = {
    ...(flags.b === undefined ? {} : { bootstrap: flags.b }),
    ...(flags.profile === undefined ? {} : { profile: flags.profile }),
  };
  const pairs: Record<string, string> = { ...securityPropertiesOf(io, connection), "client.id": "blum" };
  for (const [name, value] of given) {
    const javaName = names[name] === undefined ? name : names[name];
    if (javaName !== null) pairs[javaName] = javaName === "auto.offset.reset" ? (offsetResets[value] ?? value) : value;
  }
  if (flags.b !== undefined || pairs["bootstrap.servers"] === undefined)
    pairs["bootstrap.servers"] = bootstrapOf(io, connection);
  // librdkafka takes a host without a port.
  pairs["bootstrap.servers"] = pairs["bootstrap.servers"].replaceAll(/(?<=^|,) *([\w.-]+) *(?=,|$)/g, "$1:9092");
  if (flags.z !== undefined) pairs["compression.type"] = flags.z;
  takeMessageSize(pairs, role);
  if (role === "producer") fitTimeouts(pairs);
  // librdkafka ignores a producer's settings in other clients, so one kcat.conf can serve them all.
  else for (const name of producerSettings) delete pairs[name];
  takeLogin(pairs);
  takeFiles(pairs);
  return pairs;
}

const producerSettings = [
  "acks",
  "batch.size",
  "compression.type",
  "delivery.timeout.ms",
  "enable.idempotence",
  "linger.ms",
];

function defaultConfig(io: CliIo): string | undefined {
  const path = join(io.environment.HOME ?? "", ".config", "kcat.conf");
  return io.environment.HOME !== undefined && existsSync(path) ? path : undefined;
}

/**
 * Converts librdkafka's setting message.max.bytes. librdkafka accepts it for all clients. In this project only producers have such a limit, so it is ignored
 * for other clients.
 */
function takeMessageSize(pairs: Record<string, string>, role: string): void {
  const size = pairs["message.max.bytes"];
  delete pairs["message.max.bytes"];
  if (size !== undefined && role === "producer") pairs["max.request.size"] = size;
}

/** librdkafka takes any message.timeout.ms, and 0 for none. Java's clients need one that a whole request fits into. */
function fitTimeouts(pairs: Record<string, string>): void {
  if (pairs["delivery.timeout.ms"] === "0") pairs["delivery.timeout.ms"] = String(0x7fff_ffff);
  const deliveryMs = Number(pairs["delivery.timeout.ms"]);
  if (!Number.isInteger(deliveryMs) || deliveryMs < 0) return;
  const lingerMs = Math.min(Number(pairs["linger.ms"] ?? lingerMsDefault), deliveryMs - 1);
  const requestMs = Number(pairs["request.timeout.ms"] ?? requestMsDefault);
  if (lingerMs + requestMs <= deliveryMs || Number.isNaN(lingerMs + requestMs)) return;
  pairs["linger.ms"] = String(lingerMs);
  pairs["request.timeout.ms"] = String(deliveryMs - lingerMs);
}

function takeLogin(pairs: Record<string, string>): void {
  const { "sasl.password": password, "sasl.username": user } = pairs;
  delete pairs["sasl.username"];
  delete pairs["sasl.password"];
  if (user === undefined || password === undefined) return;
  const isPlain = (pairs["sasl.mechanism"] ?? "PLAIN").toUpperCase() === "PLAIN";
  const quoted = (text: string): string => `"${text.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"`;
  const login = `org.apache.kafka.common.security.${isPlain ? "plain.Plain" : "scram.Scram"}LoginModule`;
  pairs["sasl.mechanism"] ??= "PLAIN";
  pairs["sasl.jaas.config"] = `${login} required username=${quoted(user)} password=${quoted(password)};`;
}

/** Replaces the paths of PEM files by the files' text, because librdkafka's settings contain paths, and those of Java's clients the text. */
function takeFiles(pairs: Record<string, string>): void {
  const files = {
    "ssl.ca.location": ["ssl.truststore.certificates", "ssl.truststore.type"],
    "ssl.certificate.location": ["ssl.keystore.certificate.chain", "ssl.keystore.type"],
    "ssl.key.location": ["ssl.keystore.key", "ssl.keystore.type"],
  } as const;
  for (const [name, [target, type]] of Object.entries(files)) {
    const path = pairs[name];
    if (path === undefined) continue;
    delete pairs[name];
    pairs[target] = readFileSync(path, "utf8");
    pairs[type] = "PEM";
  }
}
