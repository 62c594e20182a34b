export { AddressRanges, addressesOf, isAddress } from "./addresses.ts";
export * from "./byte-stream.ts";
export { Doorbell, type DoorbellOptions } from "./doorbell.ts";
export { findServer } from "./find-server.ts";
export * from "./outgoing.ts";
export * from "./tcp-limits.ts";
export * from "./tcp-network.ts";
export { dialOptions } from "./tls-context.ts";
