// Authentication, authorization and quotas: SASL mechanisms, certificates and key stores, ACLs, client quotas. This code only decides, for example whether a
// login is valid; the code in host/ opens the sockets and files.
export * from "./acl/acl-authorizer.ts";
export * from "./acl/codes.ts";
export * from "./acl/decision-cache.ts";
export * from "./acl/platform-resources.ts";
export * from "./acl/protecting-denials.ts";
export * from "./acl/service-resources.ts";
export * from "./acl/team-entries.ts";
export * from "./audit/audit-tally.ts";
export * from "./quota/index.ts";
export * from "./sasl/gssapi.ts";
export * from "./sasl/jaas.ts";
export * from "./sasl/kerberos-names.ts";
export * from "./sasl/oauth-bearer.ts";
export * from "./sasl/plain.ts";
export * from "./sasl/sasl-server.ts";
export * from "./sasl/scram.ts";
export { readClientFirst } from "./sasl/scram-messages.ts";
export * from "./tls/cipher-names.ts";
export * from "./tls/distinguished-name.ts";
export * from "./tls/key-store.ts";
export * from "./tls/principal-mapping.ts";
export { type KeyStore, KeyStoreProblem, type StoredKey } from "./tls/stored-key.ts";
