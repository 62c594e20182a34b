// Users with their password hashes as items of the inventory. The key is the name.
import { KafkaError } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import type { Cluster } from "../base/index.ts";
import { type BrokerKeys, readBrokerKeys, writeBrokerKeys } from "./broker-keys.ts";
import { type Change, type ItemKind, ifWithoutLogins, orRefusal, unknownValue, writeEach } from "./kind.ts";
import { lockOutReason, operatorsOf } from "./operators.ts";

type Hashes = BrokerKeys["hashes"];
type StoredHash = readonly [mechanism: number, iterations: number, salt: string, storedKey: string, serverKey: string];

const mechanismCodes = { "SCRAM-SHA-256": 1, "SCRAM-SHA-512": 2 } as const;

function textOf(hashes: Hashes): string {
  const stored = hashes.map(({ iterations, mechanism, salt, serverKey, storedKey }) => [
    mechanism,
    iterations,
    ...[salt, storedKey, serverKey].map((bytes) => bytes.toString("base64")),
  ]);
  return JSON.stringify(stored.sort());
}

const hashesOf = ({ key, value }: Change): Hashes =>
  (JSON.parse(value ?? "[]") as StoredHash[]).map(([mechanism, iterations, salt, storedKey, serverKey]) => ({
    name: key,
    mechanism,
    iterations,
    salt: Buffer.from(salt, "base64"),
    storedKey: Buffer.from(storedKey, "base64"),
    serverKey: Buffer.from(serverKey, "base64"),
  }));

/** A request may name a user only once, so each mechanism gets its own. */
async function writeUser(target: Cluster, change: Change): Promise<{ error: KafkaError | null }[]> {
  const hashes = hashesOf(change);
  const results: { error: KafkaError | null }[] = [];
  for (const hash of hashes) results.push({ error: await writeBrokerKeys(target, { hashes: [hash] }) });
  const [user] = await target.admin.describeUsers([change.key]);
  for (const { mechanism } of user?.credentials ?? [])
    if (!hashes.some((hash) => hash.mechanism === mechanismCodes[mechanism]))
      results.push(...(await target.admin.deleteUserPasswords([{ name: change.key, mechanism }])));
  return results;
}

export const userKind: ItemKind = {
  id: "users",
  title: "users",
  command: "blum user set NAME",
  ifKept: "log in there with that cluster's own password or login file",
  isVital: true,
  whyUnknown:
    "password hashes come only from Blumfeld 0.5 or later, over TLS and for an administrator, and a backup of them needs a passphrase",
  excludedBy: ifWithoutLogins,

  async read(cluster, withKeys) {
    const keys = withKeys ? await readBrokerKeys(cluster) : null;
    if (keys?.refusal !== null)
      return new Map((await cluster.admin.describeUsers()).map(({ name }) => [name, unknownValue]));
    return new Map([...groupBy(keys.hashes, ({ name }) => name)].map(([name, hashes]) => [name, textOf(hashes)]));
  },

  async guard(target) {
    const { all, isComplete, vital } = await operatorsOf(target);
    const { refusal } = await readBrokerKeys(target);
    return ({ isShared, key, present }) => {
      if (present === null) return refusal && `the cluster takes no password hashes, as ${refusal}`;
      const isKept = isShared ? vital.has(`User:${key}`) : all.has(`User:${key}`) || !isComplete;
      return isKept ? lockOutReason : null;
    };
  },

  write: (target, changes) =>
    writeEach(
      changes.map((change) => [change]),
      ([change]) => writeUser(target, change!),
    ),
  nameOf: (key) => key,
};

/** The services request new tokens for the owners of their work. Those that users have made for themselves are named. */
export async function tokenOwners({ admin, options }: Cluster): Promise<string[]> {
  // The response contains the tokens' secrets.
  if (options.tls === undefined) return [];
  const tokens = await orRefusal(admin.describeTokens());
  // A cluster refuses if it has no tokens at all.
  if (tokens instanceof KafkaError) return [];
  // A service learns its own name from a token that lasts for a second.
  const own = tokens.filter(
    ({ expiresMs, issuedMs, owner, requester }) => owner === requester && expiresMs - issuedMs > 1_000,
  );
  return [...new Set(own.map(({ owner }) => owner))].sort();
}
