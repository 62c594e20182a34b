// Finds the SQL gateway for `blum sql --detach` and `blum sql jobs`.
import type { CliIo } from "@blumfeld/terminal/io";

export const gatewayVariable = "BLUM_GATEWAY";
/** Where `blum sql start` and `blum start --with sql` listen. */
export const gatewayDefault = "http://127.0.0.1:8084";

export const gatewayOf = ({ environment }: CliIo, flags: { readonly gateway?: string }): string =>
  flags.gateway ?? (environment[gatewayVariable] || gatewayDefault);
