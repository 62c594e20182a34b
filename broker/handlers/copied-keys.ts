// Gives password hashes and key files to a backup or a standby, and takes the key files of another cluster.
import { createHash } from "node:crypto";
import { type ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import { isAdministratorBy } from "@blumfeld/core/security";
import { authorizedClusterOperations, type RequestOrigin } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";

export type KeyParts = Pick<BrokerParts, "authorizer" | "cluster" | "keyFiles" | "metadata">;
type Described = ResponseInitOf<typeof ApiKey.DescribeUserScramCredentials>;
type AlterKey = typeof ApiKey.AlterUserScramCredentials;

/** Why this client may not read or write keys. Null if it may. */
function refusalOf({ authorizer, cluster }: KeyParts, origin: RequestOrigin): string | null {
  const listener = cluster.settings.shape.listeners.find(({ listenerName }) => listenerName === origin.listenerName);
  if (!listener?.securityProtocol.endsWith("SSL")) return "the connection has no TLS";
  if (!authorizer.isConfigured) return "the cluster has no authorizer, and so no administrators";
  // Connectors and jobs log in with their owners' tokens.
  if (origin.principal.isByToken === true) return "the login is a delegation token";
  const isAdministrator = isAdministratorBy(authorizedClusterOperations(authorizer, origin));
  return isAdministrator ? null : "the user lacks Alter or AlterConfigs on the cluster";
}

export function describeLogins({ authorizer, cluster }: KeyParts, origin: RequestOrigin): Described["logins"] {
  if (!isAdministratorBy(authorizedClusterOperations(authorizer, origin))) return null;
  const superUsers = (cluster.settings.textOfUnknown("super.users") ?? "").split(";").map((name) => name.trim());
  return { own: `${origin.principal.principalType}:${origin.principal.name}`, superUsers };
}

/** A client that asks every few seconds names the digest that it has. So keys travel, and are audited, only once. */
export function describeKeys(parts: KeyParts, origin: RequestOrigin, knownDigest: string): Described["keys"] {
  const refusal = refusalOf(parts, origin);
  if (refusal !== null) return { refusal, digest: "", hashes: [], files: [] };
  const hashes = [...parts.metadata.image.scram.credentials].flatMap(([mechanism, users]) =>
    [...users].map(([name, credential]) => ({ name, mechanism, ...credential })),
  );
  const files = Object.entries(parts.keyFiles?.read() ?? {}).map(([name, text]) => ({ name, text }));
  const lines = hashes.map(({ name, storedKey }) => `${storedKey.toString("base64")} ${name}`).sort();
  const digest = createHash("sha256")
    .update(JSON.stringify([lines, files]))
    .digest("base64");
  return digest === knownDigest ? { refusal, digest, hashes: [], files: [] } : { refusal, digest, hashes, files };
}

/** The response has one result, without a user. */
export async function mergeKeyFiles(
  parts: KeyParts,
  origin: RequestOrigin,
  { deletions, hashes, keyFiles, upsertions }: RequestOf<AlterKey>,
): Promise<ResponseInitOf<AlterKey>> {
  const response = (errorCode: number, errorMessage: string | null) => ({
    throttleTimeMs: 0,
    results: [{ user: "", errorCode, errorMessage }],
  });
  const refusal = refusalOf(parts, origin);
  if (refusal !== null) return response(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, refusal);
  if (hashes !== null || deletions.length + upsertions.length > 0)
    return response(ErrorCode.INVALID_REQUEST, "key files and passwords need separate requests");
  if (parts.keyFiles === undefined) return response(ErrorCode.INVALID_REQUEST, "this broker keeps no key files");
  try {
    await parts.keyFiles.merge(Object.fromEntries(keyFiles!.map(({ name, text }) => [name, text])));
    return response(ErrorCode.NONE, null);
  } catch (error) {
    return response(ErrorCode.UNACCEPTABLE_CREDENTIAL, (error as Error).message);
  }
}
