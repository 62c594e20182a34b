// Finds the address of the Schema Registry for `blum schema`, and the login for it. Options override environment variables, and environment variables override
// the properties file of a Java client.
import { readFileSync } from "node:fs";
import { userInfoFrom, userInfoNextStep } from "@blumfeld/core/model/settings";
import {
  RegistryCallError,
  RegistryClient,
  type RegistryConnection,
  type RegistryLogin,
  registryFromProperties,
} from "@blumfeld/registry/client";
import { commandConfig, commandConfigVariable } from "@blumfeld/terminal/connection/connection";
import { sameAsCluster } from "@blumfeld/terminal/connection/service-login";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import {
  type RegistryFlags,
  registryUrlDefault as urlDefault,
  registryVariable as variable,
  withRegistryAddress,
} from "./registry-flags.ts";

export type { RegistryFlags };

export function withRegistry(command: Command): Command {
  return withRegistryAddress(command)
    .option(
      "--command-config <file>",
      `a Java client's properties file with schema.registry.url, its login and encryption ($${commandConfigVariable})`,
    )
    .option("--json", "the result as JSON, for programs");
}

export const registryOf = (io: CliIo, flags: RegistryFlags, more: Partial<RegistryConnection> = {}): RegistryClient =>
  asUsage(() => new RegistryClient({ ...connectionOf(io, flags).connection, ...more }));

/** The registry that the user has named in an option, the environment or a properties file. Undefined: none. */
export function namedRegistry(
  io: CliIo,
  flags: Pick<RegistryFlags, "registry" | "commandConfig">,
): RegistryConnection | undefined {
  const { connection, isNamed } = asUsage(() => connectionOf(io, flags));
  return isNamed ? connection : undefined;
}

function connectionOf(
  io: CliIo,
  flags: RegistryFlags,
): { readonly connection: RegistryConnection; readonly isNamed: boolean } {
  const { environment } = io;
  const properties = commandConfig(io, flags);
  const own = loginFrom(
    flags.registryUser ?? environment[`${variable}_USER`],
    flags.registryToken ?? environment[`${variable}_TOKEN`],
  );
  const ca = flags.registryCa ?? environment[`${variable}_CA`];
  const named = registryFromProperties(properties);
  const givenUrl = flags.registry ?? environment[variable] ?? named.url;
  const url = givenUrl ?? urlDefault;
  const file = isEmpty(named) ? registryFromProperties(sameAsCluster(properties, String(url))) : named;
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
  return { connection, isNamed: givenUrl !== undefined };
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
