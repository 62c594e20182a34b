// How commands connect to a cluster: the options that they share, and the admin client that they use.

import type { Admin, ClientOptions } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { parseProperties } from "@blumfeld/core/model/settings";
import { type Command, Option } from "commander";
import { connectionHeading } from "../command-row.ts";
import { CliFailure } from "../failure.ts";
import { type CliIo, exitCode } from "../io.ts";
import { readClientFile } from "./client-file.ts";
import { parsePairs } from "./flags.ts";
import { clientLoginsFor } from "./jaas-file.ts";
import { type Profile, profileOf, readProfiles } from "./profile-file.ts";

export interface ConnectionFlags {
  readonly bootstrap?: string;
  readonly timeout?: string;
  readonly json?: boolean;
  readonly commandConfig?: string;
  readonly profile?: string;
  /** The settings of `-X`, each as `name=value`. In `clientOptionsOf`, they override all other sources. */
  readonly property?: readonly string[] | undefined;
}

interface ChosenProfile extends Profile {
  readonly name: string;
}

const bootstrapVariable = "BLUM_BOOTSTRAP";
export const commandConfigVariable = "BLUM_COMMAND_CONFIG";
const profileVariable = "BLUM_PROFILE";
export const bootstrapDefault = "127.0.0.1:9092";
const timeoutSecondsDefault = 30;
const securityName = /^(security|sasl|ssl|config\.providers)(\.|$)/;

export const profileOption = (): Option =>
  new Option("--profile <name>", `the name of a cluster saved with \`blum profile\` ($${profileVariable})`);

/** Adds the options for the connection, which all commands that use a cluster have. */
export function withConnection(command: Command): Command {
  const options = [
    new Option(
      "-b, --bootstrap <host:port,…>",
      `brokers to connect to first ($${bootstrapVariable}; default ${bootstrapDefault})`,
    ),
    new Option(
      "--timeout <seconds>",
      `the longest time to wait for the cluster, in seconds (default ${timeoutSecondsDefault})`,
    ),
    new Option(
      "--command-config <file>",
      `a Java client's properties file with the login and encryption settings ($${commandConfigVariable})`,
    ),
    profileOption(),
  ];
  for (const option of options) command.addOption(option.helpGroup(connectionHeading));
  return command.option("--json", "print the result as JSON");
}

export const bootstrapOf = (io: CliIo, flags: ConnectionFlags): string => namedBootstrap(io, flags) ?? bootstrapDefault;

/** The brokers that an option, a profile, the environment or a properties file names. */
export function namedBootstrap(io: CliIo, flags: ConnectionFlags): string | undefined {
  const profile = chosenProfile(io, flags);
  const given =
    flags.bootstrap ?? profile?.bootstrap ?? (profile === null ? io.environment[bootstrapVariable] : undefined);
  return given ?? commandConfig(io, flags).get("bootstrap.servers");
}

/**
 * The settings for encryption and login from the properties file or the profile, with the names that Java's clients use. Producers, consumers and admin clients
 * accept them all. Empty without a file or profile.
 */
export function securityPropertiesOf(io: CliIo, flags: ConnectionFlags): Record<string, string> {
  const pairs = [...commandConfig(io, flags)].filter(([name]) => securityName.test(name));
  return Object.fromEntries(pairs);
}

/**
 * Returns the profile to use, or null. Options take precedence over environment variables, and environment variables over the current profile. A profile's
 * login is sent only to the profile's own address, unless `--profile` and `--bootstrap` are given together.
 */
export function chosenProfile(io: CliIo, flags: ConnectionFlags): ChosenProfile | null {
  const { environment } = io;
  const named = (name: string): ChosenProfile => ({ ...profileOf(readProfiles(environment), name), name });
  if (flags.profile !== undefined) return named(flags.profile);
  if (flags.bootstrap !== undefined || flags.commandConfig !== undefined) return null;
  if (environment[profileVariable]) return named(environment[profileVariable]);
  if (environment[bootstrapVariable] || environment[commandConfigVariable]) return null;
  const { current } = readProfiles(environment);
  return current === null ? null : named(current);
}

/** The properties file that the flags, the profile or the environment name. */
export function commandConfigPath(io: CliIo, flags: ConnectionFlags): string | undefined {
  const profile = chosenProfile(io, flags);
  return flags.commandConfig ?? (profile === null ? io.environment[commandConfigVariable] : profile.commandConfig);
}

/** All settings from the properties file, the profile and the JAAS file, by Java's names. */
export function commandConfig(io: CliIo, flags: ConnectionFlags): ReadonlyMap<string, string> {
  const settings = writtenConfig(io, flags);
  return new Map([...settings, ...clientLoginsFor(settings, io.environment)]);
}

function writtenConfig(io: CliIo, flags: ConnectionFlags): ReadonlyMap<string, string> {
  const profile = chosenProfile(io, flags);
  const path = commandConfigPath(io, flags);
  const kept = flags.commandConfig === undefined ? (profile?.properties ?? "") : "";
  try {
    const file = path === undefined || path === "" ? [] : readClientFile(io, path);
    return new Map([...file, ...parseProperties(kept)].map(({ name, value }) => [name, value]));
  } catch (error) {
    const reason = errorMessage(error);
    throw new CliFailure(
      `--command-config ${path} cannot be read: ${reason}`,
      "name a properties file",
      exitCode.usage,
    );
  }
}

export function timeoutMsOf(flags: ConnectionFlags): number {
  const seconds = Number(flags.timeout ?? timeoutSecondsDefault);
  if (Number.isFinite(seconds) && seconds > 0) return Math.ceil(seconds * 1000);
  throw new CliFailure(
    `--timeout ${flags.timeout} is not a number of seconds`,
    "write it as --timeout 10",
    exitCode.usage,
  );
}

/** The options that producers, consumers and admin clients have in common: the address, the login and the timeout. */
export async function clientOptionsOf(io: CliIo, flags: ConnectionFlags): Promise<ClientOptions> {
  const { adminOptionsFromProperties } = await import("@blumfeld/client");
  const overrides = (flags.property ?? []).filter(
    (text) => text.startsWith("bootstrap.servers=") || securityName.test(text),
  );
  const pairs = {
    "bootstrap.servers": bootstrapOf(io, flags),
    ...securityPropertiesOf(io, flags),
    ...parsePairs("-X", overrides),
  };
  const { options } = asUsage(() => adminOptionsFromProperties(pairs));
  return { ...options, clientId: "blum", apiTimeoutMs: timeoutMsOf(flags) };
}

/** Turns the client's error about a wrong option into a usage error. */
export function asUsage<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    const { code, nextStep } = error as { code?: string; nextStep?: string };
    if (code !== "CLIENT_INVALID_OPTION") throw error;
    throw new CliFailure((error as Error).message, nextStep ?? null, exitCode.usage);
  }
}

/** Calls `work` with an admin client and closes the client afterwards. */
export async function withAdmin<T>(
  io: CliIo,
  flags: ConnectionFlags,
  work: (admin: Admin) => Promise<T>,
  more: Pick<ClientOptions, "ports"> = {},
): Promise<T> {
  const { Admin } = await import("@blumfeld/client");
  const { reportingRefusal } = await import("./refusal.ts");
  const options = { ...(await clientOptionsOf(io, flags)), ...more };
  const admin = new Admin(reportingRefusal(io, options, timeoutMsOf(flags)));
  try {
    return await work(admin);
  } finally {
    await admin.close();
  }
}
