// Finds the address of the Schema Registry for a command, and the login for it.

import { readFileSync } from "node:fs";
import { userInfoFrom, userInfoNextStep } from "@blumfeld/core/model/settings";
import {
  RegistryCallError,
  RegistryClient,
  type RegistryConnection,
  type RegistryLogin,
  registryFromProperties,
} from "@blumfeld/registry/client";
import { commandConfig, commandConfigVariable, profileOption } from "@blumfeld/terminal/connection/connection";
import { ForeignService, requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, type ServiceAddress, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { registryAccess, sameAsCluster } from "@blumfeld/terminal/connection/service-login";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type RegistryFlags, withRegistryAddress } from "./registry-flags.ts";

export type { RegistryFlags };

const { variable } = calledServices.registry;
/** How long a registry that nobody has named may take to respond. */
const guessMsMax = 2000;

export function withRegistry(command: Command): Command {
  return withRegistryAddress(command)
    .option(
      "--command-config <file>",
      `a Java client's properties file with schema.registry.url, its login and encryption ($${commandConfigVariable})`,
    )
    .addOption(profileOption())
    .option("--json", "the result as JSON, for programs");
}

/**
 * Rejects if the registry belongs to another cluster. `isShareable`: whether an option or a variable may name such a
 * registry.
 */
export async function registryOf(io: CliIo, flags: RegistryFlags, isShareable = true): Promise<RegistryClient> {
  const { address, connection } = asUsage(() => connectionOf(io, flags));
  const client = asUsage(() => new RegistryClient(connection));
  await requireSameCluster(io, flags, { ...(await registryAccess(address, connection)), isShareable });
  return client;
}

/** The registry at the default address, which may well not exist. Null if it is known to belong to another cluster. */
export async function guessedRegistry(io: CliIo, flags: RegistryFlags): Promise<RegistryClient | null> {
  try {
    await registryOf(io, { ...flags, timeout: `${guessMsMax / 1000}` });
  } catch (error) {
    if (!(error instanceof ForeignService)) throw error;
    if (error.isProven) return null;
  }
  return new RegistryClient({ ...connectionOf(io, flags).connection, retryCount: 0, timeoutMs: guessMsMax });
}

/** The registry that an option, a profile, the environment or a properties file names. Undefined: none. */
export function namedRegistry(io: CliIo, flags: RegistryFlags): RegistryConnection | undefined {
  const { address, connection } = asUsage(() => connectionOf(io, flags));
  return address.origin === "default" ? undefined : connection;
}

/** Like `namedRegistry`, but rejects if it belongs to another cluster. */
export async function confirmedRegistry(io: CliIo, flags: RegistryFlags): Promise<RegistryConnection | undefined> {
  const connection = namedRegistry(io, flags);
  if (connection !== undefined) await registryOf(io, flags);
  return connection;
}

function connectionOf(
  io: CliIo,
  flags: RegistryFlags,
): { readonly connection: RegistryConnection; readonly address: ServiceAddress } {
  const { environment } = io;
  const properties = commandConfig(io, flags);
  const own = loginFrom(
    flags.registryUser ?? environment[`${variable}_USER`],
    flags.registryToken ?? environment[`${variable}_TOKEN`],
  );
  const ca = flags.registryCa ?? environment[`${variable}_CA`];
  const named = registryFromProperties(properties);
  const address = serviceAddress(io, flags, "registry", flags.registry, named.url?.toString());
  const { url } = address;
  const file = isEmpty(named) ? registryFromProperties(sameAsCluster(properties, url)) : named;
  // The login in a properties file is meant for the registry that the file names. Another registry gets it only if the user has named both the file and this
  // registry in the options of one command.
  const isChosen = flags.commandConfig !== undefined && flags.registry !== undefined;
  const isForOther = file.url !== undefined && file.url !== url && !isChosen;
  const connection = {
    url,
    ...(file.keys && { keys: file.keys }),
    ...(own ?? (isForOther ? {} : { login: file.login, token: file.token })),
    tls: ca === undefined ? file.tls : { ca: readTextFile(ca) },
  };
  return { connection, address };
}

const isEmpty = (connection: Partial<RegistryConnection>): boolean => Object.keys(connection).length === 0;

/** The login that the options or the environment name; null if they name none. */
function loginFrom(
  user: string | undefined,
  token: string | undefined,
): { readonly login: RegistryLogin } | { readonly token: string } | null {
  if (token !== undefined) return { token };
  if (user === undefined) return null;
  const login = userInfoFrom(user);
  if (login === null) throw new CliFailure("the registry's user has no password", userInfoNextStep, exitCode.usage);
  return { login };
}

function readTextFile(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new CliFailure(
      `--registry-ca ${path} cannot be read: ${reason}`,
      "name a PEM file with the authority's certificate",
      exitCode.usage,
    );
  }
}

/** Turns what the client says about a wrong address, login or certificate into a usage error. */
function asUsage<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof RegistryCallError)) throw error;
    throw new CliFailure(error.message, error.nextStep === "" ? null : error.nextStep, exitCode.usage);
  }
}
