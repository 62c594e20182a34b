// How a command finds a Connect worker and logs in to it.

import { ConnectClient, callMsMax } from "@blumfeld/connect/client";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { loginHeaders, requireSameCluster } from "@blumfeld/terminal/connection/same-cluster";
import { calledServices, type ServiceAddress, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";

const { usual: workerDefault, variable: workerVariable } = calledServices.connect;

export interface WorkerFlags extends ConnectionFlags {
  readonly worker?: string;
  readonly workerUser?: string;
  readonly workerToken?: string;
}

export const withWorker = (command: Command): Command =>
  command
    .option("--worker <url>", `a Connect worker ($${workerVariable}; default ${workerDefault})`)
    .option("--worker-user <user:password>", `the login ($${workerVariable}_USER)`)
    .option("--worker-token <token>", `a bearer token ($${workerVariable}_TOKEN)`);

export const workerAddress = (io: CliIo, flags: WorkerFlags): ServiceAddress =>
  serviceAddress(io, flags, "connect", flags.worker);

export const workerLogin = ({ environment }: CliIo, flags: WorkerFlags) => ({
  login: flags.workerUser ?? environment[`${workerVariable}_USER`],
  token: flags.workerToken ?? environment[`${workerVariable}_TOKEN`],
});

/** Rejects if the worker belongs to another cluster. */
export async function clientOf(io: CliIo, flags: WorkerFlags): Promise<ConnectClient> {
  const address = workerAddress(io, flags);
  const headers = loginHeaders(workerLogin(io, flags));
  const fetch = serviceFetch(io, flags, address.url);
  await requireSameCluster(io, flags, { ...address, headers, fetch, timeoutMs: callMsMax });
  return clientAt(io, flags, address.url);
}

export function clientAt(io: CliIo, flags: WorkerFlags, url: string): ConnectClient {
  return new ConnectClient({ url, fetch: serviceFetch(io, flags, url), ...workerLogin(io, flags) });
}
