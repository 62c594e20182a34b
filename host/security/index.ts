// The parts of authentication that need files, the network or long computations: certificates, logins, and tokens of identity providers.
export * from "./certificate-expiry.ts";
export * from "./certificate-watch.ts";
export * from "./config-providers.ts";
export * from "./credentials.ts";
export * from "./jwt-check.ts";
export * from "./kerberos/kerberos.ts";
export * from "./login.ts";
export { storesNamedIn } from "./named-stores.ts";
export * from "./older-password-form.ts";
export { providerTls } from "./provider-answer.ts";
export * from "./sealed.ts";
export * from "./secret-file.ts";
export * from "./services-key-file.ts";
export * from "./tls-material.ts";
export * from "./tls-options.ts";
export * from "./tls-source.ts";
