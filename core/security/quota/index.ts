// Client quotas: for network traffic, for the time that a node spends on requests, and for changes at the controller.
export * from "./client-quotas.ts";
export * from "./sampled-rate.ts";
export * from "./token-bucket.ts";
