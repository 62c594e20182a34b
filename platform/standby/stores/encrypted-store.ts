// Encrypts the files of another store with a passphrase. docs/internals/design/backup-files.md describes their bytes.
//
// scrypt turns the passphrase into the backup's key, and HKDF turns that into a key for each file, which depends on the
// file's name and length. A file is a *preamble* and *segments* in AES-256-GCM, so its beginning can be read alone.
// Each preamble has scrypt's parameters, so there is no key file whose loss would make all others unreadable.
import { createCipheriv, createDecipheriv, hkdfSync, scrypt } from "node:crypto";
import { mebibyte, type Random } from "@blumfeld/core/base";
import { crc32c } from "@blumfeld/core/model";
import { CopyFailure } from "../base/failure.ts";
import { type BackupStore, DamagedFile, plainMagic } from "./store.ts";

const magic = "BLUMBAK2";
/** The positions of a preamble's fields. */
const at = { cost: 8, salt: 9, keyCheck: 25, fileSalt: 41, length: 57, checksum: 61, end: 65 } as const;
const saltBytes = 16;
const keyBytes = 32;
const tagBytes = 16;
const segmentBytes = 64 * 1024;
/** The logarithm of scrypt's N. This takes 128 MiB, and a file cannot make a reader spend more. */
const costMax = 17;

interface BackupKey {
  /** What all preambles with this key begin with: the magic bytes, the cost, the salt and the key's check value. */
  readonly prefix: Buffer;
  readonly secret: Buffer;
}

/** Whether the bytes begin with an intact preamble. Its checksum tells damage from a wrong passphrase. */
export const isEncryptedFile = (bytes: Buffer): boolean =>
  bytes.length >= at.end &&
  bytes.toString("latin1", 0, at.cost) === magic &&
  bytes.readUInt32BE(at.checksum) === crc32c(bytes.subarray(0, at.checksum));

/** An empty file has a segment too, whose tag proves that it is empty. */
const segmentCountOf = (plainBytes: number): number => Math.max(1, Math.ceil(plainBytes / segmentBytes));
const segmentStart = (index: number): number => at.end + index * (segmentBytes + tagBytes);
const folderIn = (name: string): string => name.slice(0, name.indexOf("/"));

export class EncryptedStore implements BackupStore {
  readonly place: string;
  readonly isEncrypted = true;
  readonly #inner: BackupStore;
  readonly #passphrase: string;
  readonly #random: Random;
  readonly #cost: number;
  /** By their cost and salt. */
  readonly #keys = new Map<string, Promise<BackupKey>>();
  /** The files of a folder share a key, so that one from another backup with the same passphrase is noticed. */
  readonly #folderKeys = new Map<string, Promise<BackupKey>>();

  constructor(inner: BackupStore, passphrase: string, random: Random, cost = costMax) {
    this.place = inner.place;
    this.#inner = inner;
    // Systems differ in how they encode a letter with an accent, and a pasted space may be a non-breaking one.
    this.#passphrase = passphrase.normalize("NFKC");
    this.#random = random;
    this.#cost = cost;
  }

  /** To add to a folder that has files, read one of them first. */
  async create(name: string, pieces: readonly Buffer[]): Promise<boolean> {
    if (pieces.length === 0) return await this.#inner.create(name, pieces);
    const [known] = this.#keys.values();
    const key = await this.#keyOfFolder(name, known ?? this.#keyOf(this.#cost, this.#random.bytes(saltBytes)));
    const plain = Buffer.concat(pieces);
    const preamble = Buffer.concat([key.prefix, this.#random.bytes(saltBytes)], at.end);
    preamble.writeUInt32BE(plain.length, at.length);
    preamble.writeUInt32BE(crc32c(preamble.subarray(0, at.checksum)), at.checksum);
    const fileKey = fileKeyOf(key, preamble, name);
    const stored: Buffer[] = [preamble];
    for (let index = 0; index < segmentCountOf(plain.length); index++) {
      const cipher = createCipheriv("aes-256-gcm", fileKey, nonceOf(index));
      stored.push(cipher.update(plain.subarray(index * segmentBytes, (index + 1) * segmentBytes)));
      cipher.final();
      stored.push(cipher.getAuthTag());
    }
    return await this.#inner.create(name, stored);
  }

  /** Returns only bytes that are authenticated. Throws a DamagedFile otherwise. */
  async read(name: string, bytesMax?: number, memory?: Buffer): Promise<Buffer | null> {
    const storedBytesMax = bytesMax === undefined ? undefined : segmentStart(segmentCountOf(bytesMax));
    const stored = await this.#inner.read(name, storedBytesMax, memory);
    if (stored === null) return null;
    const fileKey = fileKeyOf(await this.#keyToRead(name, stored), stored.subarray(0, at.end), name);
    const wantedBytes = Math.min(stored.readUInt32BE(at.length), bytesMax ?? Number.POSITIVE_INFINITY);
    const plain: Buffer[] = [];
    for (let index = 0; index < segmentCountOf(wantedBytes); index++) {
      const segment = stored.subarray(segmentStart(index), segmentStart(index + 1));
      const decipher = createDecipheriv("aes-256-gcm", fileKey, nonceOf(index), { authTagLength: tagBytes });
      try {
        decipher.setAuthTag(segment.subarray(-tagBytes));
        plain.push(decipher.update(segment.subarray(0, -tagBytes)));
        decipher.final();
      } catch {
        throw new DamagedFile(this, name, "is damaged, or was changed or renamed: it fails its authentication");
      }
    }
    return Buffer.concat(plain, wantedBytes);
  }

  async sizes(folder: string): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    for (const [name, storedBytes] of (await this.#inner.sizes?.(folder)) ?? []) {
      const bodyBytes = Math.max(0, storedBytes - at.end);
      sizes.set(name, bodyBytes - tagBytes * Math.ceil(bodyBytes / (segmentBytes + tagBytes)));
    }
    return sizes;
  }

  folders(): Promise<string[]> {
    return this.#inner.folders();
  }

  files(folder: string): Promise<string[]> {
    return this.#inner.files(folder);
  }

  remove(name: string): Promise<void> {
    return this.#inner.remove(name);
  }

  prepareWriting(): Promise<void> {
    return this.#inner.prepareWriting();
  }

  close(): void {
    this.#inner.close();
  }

  async #keyToRead(name: string, stored: Buffer): Promise<BackupKey> {
    // Whoever can write to the place could make up a plain file, so none is accepted.
    if (stored.subarray(0, plainMagic.length).equals(plainMagic))
      throw new CopyFailure(
        `a passphrase was given, but the backup in ${this.place} is not encrypted (${name} is a plain file)`,
        "omit --passphrase-file and unset BLUM_BACKUP_PASSPHRASE; an encrypted backup needs a place of its own",
      );
    const cost = stored[at.cost] ?? 0;
    if (!isEncryptedFile(stored) || cost < 1 || cost > costMax)
      throw new DamagedFile(this, name, "has a damaged beginning, or the format of a later release");
    const deriving = this.#keyOf(cost, stored.subarray(at.salt, at.keyCheck));
    const key = await deriving;
    if (!key.prefix.equals(stored.subarray(0, at.fileSalt)))
      throw new CopyFailure(
        `the passphrase is wrong for the backup in ${this.place}`,
        "give the one with which the backup was started, in --passphrase-file or BLUM_BACKUP_PASSPHRASE",
      );
    if ((await this.#keyOfFolder(name, deriving)) !== key)
      throw new DamagedFile(this, name, "is not from the same backup as the other files of its folder");
    return key;
  }

  #keyOfFolder(name: string, otherwise: Promise<BackupKey>): Promise<BackupKey> {
    const key = this.#folderKeys.get(folderIn(name)) ?? otherwise;
    this.#folderKeys.set(folderIn(name), key);
    return key;
  }

  #keyOf(cost: number, salt: Buffer): Promise<BackupKey> {
    const id = `${cost} ${salt.toString("hex")}`;
    const key = this.#keys.get(id) ?? deriveKey(this.#passphrase, cost, salt);
    this.#keys.set(id, key);
    return key;
  }
}

async function deriveKey(passphrase: string, cost: number, salt: Buffer): Promise<BackupKey> {
  const options = { N: 2 ** cost, r: 8, p: 1, maxmem: 256 * mebibyte };
  const length = keyBytes + at.fileSalt - at.keyCheck;
  const derived = await new Promise<Buffer>((resolve, reject) =>
    scrypt(passphrase, salt, length, options, (error, bytes) => (error === null ? resolve(bytes) : reject(error))),
  );
  return {
    prefix: Buffer.concat([Buffer.from(magic), Buffer.of(cost), salt, derived.subarray(keyBytes)]),
    secret: derived.subarray(0, keyBytes),
  };
}

const fileKeyOf = ({ secret }: BackupKey, preamble: Buffer, name: string): Buffer =>
  Buffer.from(hkdfSync("sha256", secret, preamble, name, keyBytes));

/** Each file has its own key, so the number of a segment is a nonce that never repeats. */
function nonceOf(index: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUInt32BE(index, 8);
  return nonce;
}
