// The options that name the Schema Registry and the login for it.
import type { Command } from "commander";

export const registryVariable = "BLUM_REGISTRY";
export const registryUrlDefault = "http://127.0.0.1:8081";

export interface RegistryFlags {
  readonly registry?: string;
  readonly registryUser?: string;
  readonly registryToken?: string;
  readonly registryCa?: string;
  readonly commandConfig?: string;
}

export function withRegistryAddress(command: Command): Command {
  const variable = registryVariable;
  return command
    .option("--registry <url>", `the Schema Registry ($${variable}; default ${registryUrlDefault})`)
    .option("--registry-user <user:password>", `an API key and its secret ($${variable}_USER)`)
    .option("--registry-token <token>", `a bearer token ($${variable}_TOKEN)`)
    .option("--registry-ca <file>", `the authority that signed the registry's certificate, as PEM ($${variable}_CA)`);
}
