// Stored secrets: passwords that connectors and SQL tables name as `${secret:NAME}`. They are records of a compacted
// topic, encrypted with a key that only the services have. No method gives a value to anything but its users' work.
//
//   shop-db   {"owner":"ana","changedBy":"ana","changedMs":1798…,"key":"5f0c19aa","value":"BASE64"}
import { OneAtATime, secretNamePattern } from "@blumfeld/core/base";
import { nonceBytes, open, seal } from "@blumfeld/host/security";
import { hintWord } from "@blumfeld/host/system";
import { HttpError } from "../http/http-error.ts";
import type { User } from "../login/user.ts";
import { grantingStep, type UserRights } from "../rights/user-rights.ts";
import type { ServiceContext } from "../service.ts";
import { TopicTable } from "../topic-table/topic-table.ts";
import { createKeyFile, keyFileSetting, readKeys, type SecretKey } from "./key-file.ts";

export interface SecretStoreParts extends Pick<ServiceContext, "cluster" | "rights" | "owners" | "clock" | "random"> {
  readonly topic: string;
  /** Empty if the service has none. */
  readonly keyFile: string;
}

interface StoredSecret {
  /** Null if it was set without a login. */
  readonly owner: string | null;
  readonly changedBy: string | null;
  readonly changedMs: number;
  /** The team that had its name when it was set. Its owner then needs an entry too, also after the team is deleted. */
  readonly team?: string | undefined;
  /** The id of the key. */
  readonly key: string;
  readonly value: string;
}

/** What may be shown of a secret. */
export interface SecretFacts {
  readonly name: string;
  readonly owner: string | null;
  readonly changedBy: string | null;
  readonly changedMs: number;
  readonly keyId: string;
  /** Whether the key file of the service that responds lacks this key, so that no work can use the secret. */
  readonly isKeyMissing: boolean;
}

export const secretBytesMax = 64 * 1024;
/** Every instance has all secrets in its memory. */
const secretsOfOwnerMax = 200;
const clusterMsMax = 20_000;

/** A record that is copied to another name, or given another owner, can no longer be decrypted. */
const sealedFor = (name: string, owner: string | null): string => JSON.stringify([name, owner]);

export class SecretStore {
  readonly #parts: SecretStoreParts;
  readonly #secrets = new Map<string, StoredSecret>();
  /** Opened at the first use, so that a service whose users store no secret needs neither the topic nor a key. */
  #table: Promise<TopicTable> | null = null;
  readonly #changes = new OneAtATime();

  constructor(parts: SecretStoreParts) {
    this.#parts = parts;
  }

  /** The values of these secrets, for work that runs as `user`. Rejects with an HttpError 403 if one is missing or not the user's. */
  async valuesFor(user: User, names: Iterable<string>): Promise<ReadonlyMap<string, string>> {
    const wanted = [...new Set(names)];
    if (wanted.length === 0) return new Map();
    const [rights] = await Promise.all([this.#parts.rights.withEntriesOf(user), this.#current()]);
    const keys = readKeys(this.#parts.keyFile);
    return new Map(wanted.map((name) => [name, decrypted(name, this.#usable(rights, name), keys)]));
  }

  async list(user: User): Promise<SecretFacts[]> {
    const [rights] = await Promise.all([this.#parts.rights.of(user, 0), this.#current()]);
    const keys = readKeys(this.#parts.keyFile);
    return [...this.#secrets]
      .filter(([name, secret]) => mayUse(rights, name, secret) || mayChange(rights, "write", name, secret))
      .map(([name, secret]) => factsOf(name, secret, keys))
      .sort((one, other) => (one.name < other.name ? -1 : 1));
  }

  /** Stores a new secret, which then belongs to the user, or replaces the value of one, which keeps its owner. */
  set(user: User, name: string, value: string): Promise<SecretFacts> {
    return this.#change(user, async (rights, table) => {
      const { clock, owners, random } = this.#parts;
      checkName(name);
      const bytes = Buffer.from(value);
      if (bytes.length === 0 || bytes.length > secretBytesMax)
        throw new HttpError(400, `The value has ${bytes.length} bytes, and a secret has 1 to ${secretBytesMax}`);
      const former = this.#secrets.get(name);
      if (former === undefined) await this.#requireRoom(user, rights, name);
      else this.#requireChange(rights, "write", name, former);
      const owner = former === undefined ? ((await owners.of(user))?.name ?? null) : former.owner;
      const key = this.#newestKey();
      const sealed = seal(key.bytes, random.bytes(nonceBytes), bytes, sealedFor(name, owner));
      const secret = {
        owner,
        changedBy: user.name,
        changedMs: clock.wallMs(),
        team: rights.teamOf(name) ?? former?.team,
        key: key.id,
        value: sealed.toString("base64"),
      };
      await table.write([{ key: name, value: JSON.stringify(secret) }], inTime());
      return factsOf(name, secret, [key]);
    });
  }

  delete(user: User, name: string): Promise<void> {
    return this.#change(user, async (rights, table) => {
      const secret = this.#secrets.get(name);
      if (secret === undefined) throw new HttpError(404, `There is no secret ${name}; blum secret list shows yours`);
      this.#requireChange(rights, "delete", name, secret);
      await table.write([{ key: name, value: null }], inTime());
    });
  }

  async close(): Promise<void> {
    // A table that has failed to open has told its caller.
    const table = await this.#table?.catch(() => null);
    await table?.close();
  }

  /** Changes take turns, so that two users cannot both find a name free. */
  #change<Result>(user: User, work: (rights: UserRights, table: TopicTable) => Promise<Result>): Promise<Result> {
    const turn = async (): Promise<Result> => work(await this.#parts.rights.withEntriesOf(user), await this.#current());
    return this.#changes.run(turn);
  }

  async #current(): Promise<TopicTable> {
    if (this.#parts.keyFile === "")
      throw new HttpError(
        400,
        `This service has no key for secrets; an administrator can name a file in its setting ${keyFileSetting}`,
      );
    const opening = this.#table ?? this.#open();
    this.#table = opening;
    try {
      const table = await opening;
      await table.readToEnd(inTime());
      return table;
    } catch (cause) {
      if (this.#table === opening) {
        const closing = this.close();
        this.#table = null;
        await closing;
      }
      const problem = `The topic ${this.#parts.topic} with the secrets cannot be read: ${(cause as Error).message}`;
      throw new HttpError(503, problem, { cause });
    }
  }

  #open(): Promise<TopicTable> {
    this.#secrets.clear();
    return TopicTable.open({
      client: this.#parts.cluster,
      topic: this.#parts.topic,
      replicationFactorMin: 1,
      // Only closed segments are compacted, and a replaced value should not stay for long.
      configs: { "segment.ms": String(86_400_000) },
      onRecord: (record) => {
        const name = record.keyText() ?? "";
        const text = record.valueText();
        if (text === null) this.#secrets.delete(name);
        else this.#secrets.set(name, JSON.parse(text));
      },
    });
  }

  #usable(rights: UserRights, name: string): StoredSecret {
    const secret = this.#secrets.get(name);
    if (secret !== undefined && mayUse(rights, name, secret)) return secret;
    if (secret === undefined)
      throw new HttpError(403, `There is no secret ${name}; store it with: blum secret set ${hintWord(name)}`, {
        code: 40301,
      });
    const right = { operation: "read", type: "secret", name } as const;
    const nextStep =
      rights.name === null
        ? "it has an owner, so work without an owner cannot use it"
        : grantingStep(rights.name, right);
    throw this.#parts.rights.refusal(rights, right, nextStep);
  }

  #requireChange(rights: UserRights, operation: "write" | "delete", name: string, secret: StoredSecret): void {
    if (!mayChange(rights, operation, name, secret))
      throw this.#parts.rights.refusal(rights, { operation, type: "secret", name });
  }

  async #requireRoom(user: User, rights: UserRights, name: string): Promise<void> {
    const right = { operation: "write", type: "secret", name } as const;
    await this.#parts.rights.requireFreeName(user, right);
    await this.#parts.rights.require(user, right, { owner: user.name });
    const count = [...this.#secrets.values()].filter(({ owner }) => owner === user.name).length;
    if (count >= secretsOfOwnerMax && !rights.isAdministrator)
      throw new HttpError(
        429,
        `User:${user.name} has ${count} secrets, which is the most for one user; delete one first`,
      );
  }

  #newestKey(): SecretKey {
    const { keyFile, random } = this.#parts;
    // If there are secrets, a missing file is a mistake. A new key would split them between two keys.
    if (this.#secrets.size === 0 && readKeys(keyFile).length === 0) createKeyFile(keyFile, random);
    const [key] = readKeys(keyFile);
    if (key !== undefined) return key;
    throw new HttpError(
      503,
      `The file in ${keyFileSetting} is missing or empty. Restore it; or put a new key into it, and set all secrets again`,
    );
  }
}

const inTime = () => ({ signal: AbortSignal.timeout(clusterMsMax) });

const factsOf = (
  name: string,
  { changedBy, changedMs, key, owner }: StoredSecret,
  keys: readonly SecretKey[],
): SecretFacts => ({
  name,
  owner,
  changedBy,
  changedMs,
  keyId: key,
  isKeyMissing: !keys.some(({ id }) => id === key),
});

function checkName(name: string): void {
  if (secretNamePattern.test(name)) return;
  throw new HttpError(
    400,
    `'${name.slice(0, 220)}' cannot be a secret's name; use up to 200 letters, digits, dots, dashes and underscores`,
  );
}

/** Whoever leaves a team loses its secrets, also those that they have stored. */
const isOwnedBy = (rights: UserRights, name: string, { owner, team }: StoredSecret): boolean =>
  rights.owns(name, owner) && (rights.isAdministrator || team === undefined);

/** Administrators need an entry too: work that uses a secret can send it to a server of its owner's choice. */
function mayUse(rights: UserRights, name: string, secret: StoredSecret): boolean {
  if (secret.owner === null && rights.isAdministrator) return true;
  if (rights.name === null) return false;
  const verdict = rights.verdict({ operation: "read", type: "secret", name });
  return verdict === "allow" || (verdict === "none" && isOwnedBy(rights, name, secret));
}

function mayChange(rights: UserRights, operation: "write" | "delete", name: string, secret: StoredSecret): boolean {
  if (rights.name === null) return secret.owner === null;
  if (rights.isAdministrator) return true;
  const verdict = rights.verdict({ operation, type: "secret", name });
  return verdict === "allow" || (verdict === "none" && isOwnedBy(rights, name, secret));
}

function decrypted(name: string, secret: StoredSecret, keys: readonly SecretKey[]): string {
  const key = keys.find(({ id }) => id === secret.key);
  if (key === undefined)
    throw new HttpError(
      503,
      `The secret ${name} was encrypted with the key ${secret.key}, which the file in ${keyFileSetting} does not have. Give all services the same file, or set the secret again`,
    );
  const bytes = open(key.bytes, Buffer.from(secret.value, "base64"), sealedFor(name, secret.owner));
  if (bytes === null)
    throw new HttpError(503, `The record of the secret ${name} was changed outside the services. Set the secret again`);
  return bytes.toString();
}
