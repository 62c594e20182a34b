// Tells a service that `blum NAME start` runs where the other services of its cluster are.
import { type ConnectionFlags, chosenProfile } from "@blumfeld/terminal/connection/connection";
import { calledServices, type ServiceName, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import type { CliIo } from "@blumfeld/terminal/io";

interface NeighbourSettings {
  /** From the profile. The service's own file overrides them. */
  readonly defaults: Record<string, string>;
  /** From variables such as BLUM_REGISTRY. */
  readonly properties: Record<string, string>;
}

const isCalled = (name: string): name is ServiceName => name in calledServices;

/** `flags` is null if the service's own settings name its cluster. Rejects if a neighbour is not of the profile's cluster. */
export async function neighbourSettings(
  io: CliIo,
  flags: ConnectionFlags | null,
  neighbours: readonly (readonly [name: string, setting: string])[],
  readsVariables: boolean,
): Promise<NeighbourSettings> {
  const settings: NeighbourSettings = { defaults: {}, properties: {} };
  const profile = flags && chosenProfile(io, flags);
  for (const [name, setting] of neighbours) {
    const stored = profile?.services?.[name];
    if (stored !== undefined) settings.defaults[setting] = stored;
    if (!readsVariables || !isCalled(name)) continue;
    const address = serviceAddress(io, flags ?? {}, name);
    if (address.origin === "environment") settings.properties[setting] = address.url;
    if (flags === null || profile === null || address.origin === "default") continue;
    const { requireSameCluster } = await import("@blumfeld/terminal/connection/same-cluster");
    const { serviceFetch } = await import("@blumfeld/terminal/connection/service-login");
    await requireSameCluster(io, flags, { ...address, fetch: serviceFetch(io, flags, address.url) });
  }
  return settings;
}
