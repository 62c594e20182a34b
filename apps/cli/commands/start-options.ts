// Turns the flags of `blum start` into the options of a node, and into what its services need to know about it.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { isLoopback } from "@blumfeld/core/model/settings";
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import type { RunningBroker, StartOptions } from "blumfeld";
import type { Server } from "../base/load-server.ts";
import { nodeOptionsVariable, supervisedVariable } from "../base/supervised.ts";
import type { SecureFolder } from "../secure/secure-folder.ts";
import type { Surroundings } from "../services/surroundings.ts";
import type { StartRestore } from "../standby/start-restore.ts";

export interface StartFlags {
  readonly config?: string;
  readonly data?: string;
  readonly listen?: string;
  readonly set: readonly string[];
  readonly metrics?: string;
  readonly env?: boolean;
  /** Set by `kafka-server-start`, whose callers wait for the words of Kafka's log. */
  readonly isKafkaScript?: boolean;
  readonly memory?: boolean;
  readonly secure?: boolean;
  readonly brokers?: string;
  readonly balancer?: boolean;
  readonly cores?: string;
  readonly with?: string;
  readonly demo?: boolean;
  readonly apply?: string;
  readonly watch?: boolean;
  readonly restore?: string;
  readonly servicesHost?: string;
  readonly eagerServices?: boolean;
  readonly console?: boolean;
  /** The settings from `--set` that are for the web console, which starts later than the broker. */
  readonly forConsole?: readonly string[];
  readonly logLevel: "debug" | "info" | "warn" | "error" | "silent";
  readonly json?: boolean;
}

/** The options of a single node, with what --secure creates for it. */
export async function nodeOf(io: CliIo, flags: StartFlags, server: Server, restore: StartRestore | null) {
  const typed = { ...optionsOf(flags, server), bothLoopbacks: isHostDefault(flags), coreUse: coreUseOf(flags) };
  const plain = withAdvertised(flags, await withVariables(io, flags, typed));
  if (flags.secure !== true) return { node: plain, secure: null };
  const place = securePlaceOf(flags, server);
  const secure = await secureFolderOf(flags, plain, place, server, restore);
  return { node: securedBy(secure, { ...plain, dataDirectory: place.data }), secure };
}

/** The options that cannot be combined with --cores. */
export const coresConflicts = ["brokers", "demo", "memory", "secure"] as const;

function coreUseOf(flags: StartFlags): NonNullable<StartOptions["coreUse"]> {
  const conflict = coresConflicts.find((name) => flags[name]);
  return { brokerCount: 1, conflictingFlag: conflict === undefined ? null : `--${conflict}` };
}

/** Whether the user has named no host to listen on. A port alone, as in `--listen 9192`, names none. */
export function isHostDefault({ config, env, listen = "", set }: StartFlags): boolean {
  const hasListeners = config !== undefined || env === true || set.some((text) => /^\s*listeners\s*=/.test(text));
  return !hasListeners && /^:?\d*$/.test(listen);
}

export async function withVariables(io: CliIo, flags: StartFlags, options: StartOptions): Promise<StartOptions> {
  if (flags.env === true) return (await import("../image/image-start.ts")).withImageVariables(io, options);
  const ofSupervisor = io.environment[supervisedVariable] === "1" ? io.environment[nodeOptionsVariable] : undefined;
  return ofSupervisor === undefined ? options : { ...options, ...(JSON.parse(ofSupervisor) as StartOptions) };
}

/**
 * No client can connect to 0.0.0.0. Unless the user says otherwise, such a node advertises to each client the address
 * that it has connected to.
 */
export function withAdvertised({ secure }: StartFlags, options: StartOptions): StartOptions {
  const { host, port, properties, propertiesFile } = options;
  if (host !== "0.0.0.0" || propertiesFile !== undefined || properties?.listeners !== undefined) return options;
  const advertised = `${secure === true ? "SASL_SSL" : "PLAINTEXT"}://auto:${port}`;
  return { ...options, properties: { "advertised.listeners": advertised, ...properties } };
}

export function surroundingsOf(
  broker: RunningBroker,
  { port }: StartOptions,
  secure: SecureFolder | null,
): Surroundings {
  const { bootstrap, clusterId, dataDirectory, host, nodeId } = broker;
  const { controllerListenerNames, listeners } = broker.settings.shape;
  const forClients = listeners.filter(({ listenerName }) => !controllerListenerNames.includes(listenerName));
  const isBrokerOpen = forClients.some((listener) => !isLoopback(listener.host));
  const isAnyPort = port === 0 || forClients[0]?.port === 0;
  const secureDirectory = secure?.path ?? null;
  return { bootstrap, clusterId, nodeId, host, isBrokerOpen, isAnyPort, dataDirectory, secureDirectory };
}

interface SecurePlace {
  /** The directory for the certificates and for the files with which clients log in as each user. */
  readonly folder: string;
  readonly data: string;
}

/**
 * Finds the directories for --secure. With `--data DIR`, the data is in DIR, and certificates and users are next to it in `DIR-secure`. Without --data,
 * certificates and users are in `blumfeld-data-secure`, and the data is in its subdirectory `data`. Data that earlier versions created in `blumfeld-data` stays
 * there.
 */
function securePlaceOf(flags: StartFlags, { defaultDataDirectory }: Server): SecurePlace {
  const shared = resolve(flags.data ?? defaultDataDirectory);
  const folder = `${shared}-secure`;
  const own = join(folder, "data");
  const isShared =
    flags.data !== undefined ||
    (!existsSync(own) && existsSync(join(folder, "ca.pem")) && existsSync(join(shared, "meta.properties")));
  return { folder, data: isShared ? shared : own };
}

async function secureFolderOf(
  flags: StartFlags,
  { host, port }: StartOptions,
  { data, folder }: SecurePlace,
  { defaultHost, defaultPort }: Server,
  restore: StartRestore | null,
): Promise<SecureFolder> {
  if (flags.config !== undefined)
    throw new CliFailure(
      "--secure creates its own settings",
      "omit --config, or configure listeners as in docs/run/security.md",
      exitCode.usage,
    );
  const { openSecureFolder } = await import("../secure/secure-folder.ts");
  const hasData = flags.memory !== true && existsSync(join(data, "meta.properties"));
  return openSecureFolder(
    folder,
    {
      host: host ?? defaultHost,
      port: port ?? defaultPort,
      hasData,
      servicesHost: flags.servicesHost,
      restored: restore?.plan.state,
    },
    Date.now(),
  );
}

/** Adds the users and settings that --secure creates. Settings that the user has set override them. */
function securedBy({ firstAccess, keyFiles, properties }: SecureFolder, plain: StartOptions): StartOptions {
  return { ...plain, firstAccess, keyFiles, properties: { ...properties, ...plain.properties } };
}

export function optionsOf(flags: StartFlags, { parseAddress }: Server): StartOptions {
  const addressOf = (flag: string, text: string): { host: string; port: number } => {
    const address = parseAddress(text);
    if (address === null)
      throw new CliFailure(`${flag} ${text} is not HOST:PORT`, "write it as 127.0.0.1:9092", exitCode.usage);
    return address;
  };
  const listen = flags.listen === undefined ? {} : addressOf("--listen", flags.listen);
  return {
    ...listen,
    storage: flags.memory === true ? "memory" : "file",
    dataDirectory: flags.data,
    propertiesFile: flags.config,
    properties: parsePairs("--set", flags.set),
    metrics: flags.metrics === undefined ? null : addressOf("--metrics", flags.metrics),
  };
}
