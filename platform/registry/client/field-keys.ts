// What a program gives the client for schemas whose rules encrypt fields.

/** A key encryption key (KEK) as the registry describes it. The key itself stays in its key service. */
export interface KeyEncryptionKey {
  readonly name: string;
  /** The kind of the key service, such as `aws-kms`. */
  readonly kmsType: string;
  /** The name of the key in that service. Whoever may create KEKs chooses it, so check it before you connect to it. */
  readonly kmsKeyId: string;
  readonly kmsProps: Readonly<Record<string, string>>;
}

/** Encrypts ("wraps") and decrypts data keys. It is called once for each data key, not for each record. */
export interface KeyService {
  /** Returns the encrypted data key. */
  wrap(kek: KeyEncryptionKey, dataKey: Buffer): Promise<Uint8Array> | Uint8Array;
  /** Returns the data key. Throws if the KEK did not wrap it, or may not be used. */
  unwrap(kek: KeyEncryptionKey, wrapped: Buffer): Promise<Uint8Array> | Uint8Array;
}

/** The keys for schemas with ENCRYPT rules. */
export interface FieldKeys {
  /** The secret of the key service `local-kms`. Default: the environment variable LOCAL_SECRET. */
  readonly secret?: string | undefined;
  /** Other key services, by the `kmsType` of their KEKs. */
  readonly services?: Readonly<Record<string, KeyService>>;
}
