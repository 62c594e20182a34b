// How `blum lake` finds the cluster, a Connect worker and the catalog.

import { RestCatalog } from "@blumfeld/catalog/client";
import { basicAuthorization } from "@blumfeld/host/http";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { loginHeaders, requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import type { WorkerFlags } from "../connect/worker-flags.ts";

const { usual: urlDefault, variable } = calledServices.catalog;
const logIn = "log in with --catalog-user or --catalog-token";

export type LakeFlags = ConnectionFlags &
  WorkerFlags & { readonly catalog?: string; readonly catalogUser?: string; readonly catalogToken?: string };

export const withCatalog = (command: Command): Command =>
  command
    .option("--catalog <url>", `a REST catalog ($${variable}; default ${urlDefault})`)
    .option("--catalog-user <user:password>", `the login ($${variable}_USER)`)
    .option("--catalog-token <token>", `a bearer token ($${variable}_TOKEN)`);

const catalogAddress = (io: CliIo, flags: LakeFlags) => serviceAddress(io, flags, "catalog", flags.catalog);

export const catalogUrl = (io: CliIo, flags: LakeFlags): string => catalogAddress(io, flags).url;

export const givenLogin = ({ environment }: CliIo, flags: LakeFlags) => ({
  login: flags.catalogUser ?? environment[`${variable}_USER`],
  token: flags.catalogToken ?? environment[`${variable}_TOKEN`],
});

/** Runs a command, and makes a plain refusal of what the catalog refuses or fails to do. */
export async function withCatalogFailures(work: Promise<void>): Promise<void> {
  await work.catch((error: Error) => {
    if (error.name === "LakeUnavailable") throw new CliFailure(error.message, "check the catalog's log, and try again");
    if (error.name !== "TableProblem") throw error;
    // The catalog's own message names the permission that is missing.
    throw new CliFailure(error.message, error.message.includes("responded with 401") ? logIn : null);
  });
}

/** Resolves when the catalog has responded. */
export async function catalogOf(io: CliIo, flags: LakeFlags): Promise<RestCatalog> {
  const uri = catalogUrl(io, flags);
  const { login, token } = givenLogin(io, flags);
  const properties = {
    uri,
    ...(token && { token }),
    ...(login && !token && { "header.authorization": basicAuthorization(login) }),
  };
  const fetch = serviceFetch(io, flags, uri);
  const headers = loginHeaders({ login, token });
  await requireSameCluster(io, flags, { ...catalogAddress(io, flags), fetch, headers, isShareable: true });
  const catalog = new RestCatalog(properties, fetch);
  await catalog.properties().catch(({ message, name }: Error) => {
    const start = "start one with `blum start --with registry,connect,catalog`, or name one with --catalog";
    throw new CliFailure(message, name === "LakeUnavailable" ? start : logIn);
  });
  return catalog;
}
