export { registryFromProperties } from "./connection-properties.ts";
export type { FieldKeys, KeyEncryptionKey, KeyService } from "./field-keys.ts";
export { RegistryCallError, type RegistryFailure } from "./registry-call-error.ts";
export {
  type NewSchema,
  type RegisteredSchema,
  type RegisterOptions,
  RegistryClient,
  type SchemaMetadata,
  type SchemaRule,
  type SchemaVersion,
  type StoredSchema,
} from "./registry-client.ts";
export type { RegistryConnection, RegistryLogin } from "./registry-http.ts";
export { fetchWith } from "./registry-http.ts";
export { RuleError, refuseRules } from "./rules/encrypt-rules.ts";
export { type RecordRules, rulesFor } from "./rules/schema-rules.ts";
