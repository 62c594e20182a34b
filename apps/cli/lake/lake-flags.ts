// How `blum lake` finds the cluster, a Connect worker and the catalog.
import { RestCatalog } from "@blumfeld/catalog/client";
import { basicAuthorization } from "@blumfeld/host/http";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import type { WorkerFlags } from "../connect/worker-flags.ts";

const variable = "BLUM_CATALOG";
const urlDefault = "http://127.0.0.1:8181";

export type LakeFlags = ConnectionFlags &
  WorkerFlags & { readonly catalog?: string; readonly catalogUser?: string; readonly catalogToken?: string };

export const withCatalog = (command: Command): Command =>
  command
    .option("--catalog <url>", `a REST catalog ($${variable}; default ${urlDefault})`)
    .option("--catalog-user <user:password>", `the login ($${variable}_USER)`)
    .option("--catalog-token <token>", `a bearer token ($${variable}_TOKEN)`);

export const catalogUrl = ({ environment }: CliIo, flags: LakeFlags): string =>
  flags.catalog ?? environment[variable] ?? urlDefault;

/** Resolves when the catalog has responded. */
export async function catalogOf(io: CliIo, flags: LakeFlags): Promise<RestCatalog> {
  const uri = catalogUrl(io, flags);
  const [login, token] = [
    flags.catalogUser ?? io.environment[`${variable}_USER`],
    flags.catalogToken ?? io.environment[`${variable}_TOKEN`],
  ];
  const properties = {
    uri,
    ...(token && { token }),
    ...(login && !token && { "header.authorization": basicAuthorization(login) }),
  };
  const catalog = new RestCatalog(properties, serviceFetch(io, flags, uri));
  await catalog.properties().catch(({ message, name }: Error) => {
    const start = "start one with `blum start --with registry,connect,catalog`, or name one with --catalog";
    throw new CliFailure(message, name === "LakeUnavailable" ? start : "log in with --catalog-user or --catalog-token");
  });
  return catalog;
}
