// The hosts by which clients reach a server that has bound an address.
import { machineName } from "../process/index.ts";

/** If the server listens on all addresses, local clients use the loopback address, and others the machine's name. */
export function reachableHosts(bound: string): { readonly local: string; readonly remote: string } {
  if (bound === "0.0.0.0") return { local: "127.0.0.1", remote: machineName() };
  if (bound === "::" || bound === "") return { local: "::1", remote: machineName() };
  return { local: bound, remote: bound };
}
