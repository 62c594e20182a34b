// The options by which `blum consume` and `blum produce` find the Schema Registry. The registry's code is loaded only
// when a record needs it.
import { isLoopback } from "@blumfeld/core/model/settings";
import type { RegistryClient } from "@blumfeld/registry/client";
import { bootstrapOf } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import type { RegistryFlags } from "../schema/registry-flags.ts";

export interface SchemaFlags extends RegistryFlags {
  readonly raw?: boolean;
}

export interface FoundRegistry {
  readonly client: RegistryClient;
  /** Whether nobody has named it. There may then be no registry at its address, or that of another cluster. */
  readonly isGuessed: boolean;
}

/** The registry that the user has named or, for a cluster on this machine, the one at the default address. */
export async function findRegistry(io: CliIo, flags: SchemaFlags, isNeeded = false): Promise<FoundRegistry | null> {
  const { guessedRegistry, namedRegistry, registryOf } = await import("../schema/registry-connection.ts");
  if (isNeeded || namedRegistry(io, flags) !== undefined)
    return { client: await registryOf(io, flags), isGuessed: false };
  const hosts = bootstrapOf(io, flags).split(",");
  if (!hosts.every((address) => isLoopback(address.trim().replace(/:\d+$/, "")))) return null;
  const client = await guessedRegistry(io, flags);
  return client && { client, isGuessed: true };
}
