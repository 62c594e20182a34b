// Gets the data keys (DEKs) of one rule and subject from the registry, and creates them for a writer.

import { isRecordsFault, withFailureClass } from "@blumfeld/core/base";
import type { KeyEncryptionKey, KeyService } from "../field-keys.ts";
import { RegistryCallError } from "../registry-call-error.ts";
import type { RegistryClient } from "../registry-client.ts";
import { type Cipher, cipherOf, newKeyMaterial } from "./ciphers.ts";
import { type EncryptRule, RuleError } from "./encrypt-rules.ts";
import { localKeyService, localType } from "./local-kms.ts";

export interface DataKey {
  readonly version: number;
  readonly createdMs: number;
  readonly cipher: Cipher;
}

interface StoredKek extends KeyEncryptionKey {
  /** Whether the registry itself decrypts the data keys, which Confluent's can. */
  readonly shared?: boolean;
}

interface StoredDek {
  readonly version: number;
  readonly ts: number;
  readonly encryptedKeyMaterial?: string;
  readonly keyMaterial?: string;
}

const keks = "/dek-registry/v1/keks";

export class DataKeys {
  readonly #client: RegistryClient;
  readonly #rule: EncryptRule;
  readonly #subject: string;
  /** Whether the keys of the process may be used: LOCAL_SECRET, and those that the registry decrypts. */
  readonly #usesProcessKeys: boolean;
  readonly #kekPath: string;
  #kek: StoredKek | null = null;

  constructor(client: RegistryClient, rule: EncryptRule, subject: string, usesProcessKeys: boolean) {
    this.#client = client;
    this.#rule = rule;
    this.#subject = subject;
    this.#usesProcessKeys = usesProcessKeys;
    this.#kekPath = `${keks}/${encodeURIComponent(rule.kekName)}`;
  }

  forReading(version: number): Promise<DataKey> {
    return this.#explained(async () => {
      const dek = await this.#dek(version);
      if (dek !== null) return this.#opened(dek);
      const missing = new Error(`the registry has no version ${version} of the data key of ${this.#subject}`);
      throw withFailureClass(missing, "record");
    });
  }

  /** The key for new records. If it has expired and cannot be replaced, it is used further, as Confluent's clients do. */
  forWriting(nowMs: number): Promise<DataKey> {
    return this.#explained(async () => {
      const { expiryMs } = this.#rule;
      await this.#theKek();
      const dek = await this.#dek(expiryMs === 0 ? 1 : -1);
      if (dek === null) return this.#opened(await this.#created(1));
      // This comes first, so that a writer with a wrong secret does not add a key that nobody else can read.
      const key = await this.#opened(dek);
      if (expiryMs === 0 || nowMs - dek.ts <= expiryMs) return key;
      return this.#created(dek.version + 1).then(
        (next) => this.#opened(next),
        () => key,
      );
    });
  }

  async #explained(work: () => Promise<DataKey>): Promise<DataKey> {
    try {
      return await work();
    } catch (error) {
      // An outage, a login or a right says nothing about the rule, and callers try again.
      if (!isRecordsFault(error) || error instanceof RuleError) throw error;
      throw this.#rule.refusal(`needs a key of the KEK ${this.#rule.kekName}: ${(error as Error).message}`, error);
    }
  }

  async #theKek(): Promise<StoredKek> {
    if (this.#kek !== null) return this.#kek;
    const { direction, kekName: name, kmsKeyId, kmsType } = this.#rule;
    let kek = await this.#ask<StoredKek>(404, "GET", this.#kekPath);
    if (kek === null && direction === "write" && kmsType !== undefined && kmsKeyId !== undefined) {
      this.#serviceOf(kmsType);
      kek = await this.#ask(409, "POST", keks, { name, kmsType, kmsKeyId, shared: false });
      kek ??= await this.#ask(404, "GET", this.#kekPath);
    }
    if (kek === null)
      throw new Error(
        "the registry does not have it. Create it, or give the rule encrypt.kms.type and encrypt.kms.key.id",
      );
    if ((kmsType ?? kek.kmsType) !== kek.kmsType || (kmsKeyId ?? kek.kmsKeyId) !== kek.kmsKeyId)
      throw new Error(`it is ${kek.kmsType}://${kek.kmsKeyId} in the registry, and the rule names another key`);
    this.#kek = { ...kek, kmsProps: kek.kmsProps ?? {} };
    return this.#kek;
  }

  /** Version -1 is the newest. Readers also get soft-deleted keys, since records outlive them. */
  #dek(version: number): Promise<StoredDek | null> {
    const { algorithm, direction } = this.#rule;
    const path = `${this.#kekPath}/deks/${encodeURIComponent(this.#subject)}/versions/${version}`;
    return this.#ask(404, "GET", `${path}?algorithm=${algorithm}&deleted=${direction === "read"}`);
  }

  async #created(version: number): Promise<StoredDek> {
    const { algorithm } = this.#rule;
    const kek = await this.#theKek();
    const wrapped =
      kek.shared === true ? null : await this.#serviceOf(kek.kmsType).wrap(kek, newKeyMaterial(algorithm));
    const material = wrapped === null ? {} : { encryptedKeyMaterial: Buffer.from(wrapped).toString("base64") };
    const body = { subject: this.#subject, version, algorithm, ...material };
    // Another writer may have been faster.
    const dek = (await this.#ask<StoredDek>(409, "POST", `${this.#kekPath}/deks`, body)) ?? (await this.#dek(version));
    if (dek === null) throw new Error(`version ${version} of the data key of ${this.#subject} is deleted. Undelete it`);
    return dek;
  }

  async #opened({ encryptedKeyMaterial = "", keyMaterial, ts, version }: StoredDek): Promise<DataKey> {
    const kek = await this.#theKek();
    const material =
      keyMaterial !== undefined && this.#usesProcessKeys
        ? Buffer.from(keyMaterial, "base64")
        : Buffer.from(await this.#serviceOf(kek.kmsType).unwrap(kek, Buffer.from(encryptedKeyMaterial, "base64")));
    const cipher = cipherOf(this.#rule.algorithm, material);
    if (cipher === null) throw new Error(`the data key of ${this.#subject} is not one for ${this.#rule.algorithm}`);
    return { version, createdMs: ts, cipher };
  }

  #serviceOf(kmsType: string): KeyService {
    const { secret: given, services = {} } = this.#client.keys;
    if (Object.hasOwn(services, kmsType)) return services[kmsType]!;
    if (kmsType !== localType)
      throw new Error(
        `there is no key service ${kmsType}. A program can add one with the registry's option keys.services`,
      );
    const secret = given || (this.#usesProcessKeys ? process.env.LOCAL_SECRET : undefined);
    if (secret) return localKeyService(secret);
    const own = "Give it as rule.executors._default_.param.secret";
    throw new Error(
      this.#usesProcessKeys
        ? `the secret of ${localType} is missing. ${own} or keys.secret, or set LOCAL_SECRET`
        : `the secret of ${localType} is missing. ${own}; a service decrypts with its own only if BLUMFELD_DECRYPT_FIELDS=true`,
    );
  }

  /** Null if the registry answers with the status `expected`. */
  async #ask<Answer>(expected: number, method: "GET" | "POST", path: string, body?: unknown): Promise<Answer | null> {
    try {
      return (await this.#client.ask(method, path, body)) as Answer;
    } catch (error) {
      if (error instanceof RegistryCallError && error.status === expected && !error.isForeign) return null;
      throw error;
    }
  }
}
