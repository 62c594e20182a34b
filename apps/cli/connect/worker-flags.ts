// How a command finds a Connect worker and logs in to it.
import { ConnectClient } from "@blumfeld/connect/client";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";

export const workerVariable = "BLUM_CONNECT";
export const workerDefault = "http://127.0.0.1:8083";

export interface WorkerFlags {
  readonly worker?: string;
  readonly workerUser?: string;
  readonly workerToken?: string;
  readonly commandConfig?: string;
}

export const withWorker = (command: Command): Command =>
  command
    .option("--worker <url>", `a Connect worker ($${workerVariable}; default ${workerDefault})`)
    .option("--worker-user <user:password>", `the login ($${workerVariable}_USER)`)
    .option("--worker-token <token>", `a bearer token ($${workerVariable}_TOKEN)`);

export const workerUrl = ({ environment }: CliIo, flags: WorkerFlags): string =>
  flags.worker ?? environment[workerVariable] ?? workerDefault;

export const workerLogin = ({ environment }: CliIo, flags: WorkerFlags) => ({
  login: flags.workerUser ?? environment[`${workerVariable}_USER`],
  token: flags.workerToken ?? environment[`${workerVariable}_TOKEN`],
});

export function clientOf(io: CliIo, flags: WorkerFlags, url = workerUrl(io, flags)): ConnectClient {
  return new ConnectClient({ url, fetch: serviceFetch(io, flags, url), ...workerLogin(io, flags) });
}
