// The options that name the Schema Registry and the login for it.
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import type { Command } from "commander";

export interface RegistryFlags extends ConnectionFlags {
  readonly registry?: string;
  readonly registryUser?: string;
  readonly registryToken?: string;
  readonly registryCa?: string;
}

export function withRegistryAddress(command: Command): Command {
  const { usual, variable } = calledServices.registry;
  return command
    .option("--registry <url>", `the Schema Registry ($${variable}; default ${usual})`)
    .option("--registry-user <user:password>", `an API key and its secret ($${variable}_USER)`)
    .option("--registry-token <token>", `a bearer token ($${variable}_TOKEN)`)
    .option("--registry-ca <file>", `the authority that signed the registry's certificate, as PEM ($${variable}_CA)`);
}
