// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677, KIP-84): the server's side with stored keys, and the client's side with a password. The caller
// provides the function that salts the password, because it takes milliseconds and must not run on the event loop.
import { createHash, createHmac, timingSafeEqual } from "node:crypto";
import type { Random } from "../../base/index.ts";
import { refused, type SaslServer, type SaslStep } from "./sasl-server.ts";
import {
  type ClientFirst,
  readClientFinal,
  readClientFirst,
  readServerFinal,
  readServerFirst,
  scramName,
} from "./scram-messages.ts";

export const scramMechanisms = { "SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512" } as const;
export type ScramMechanism = keyof typeof scramMechanisms;
type Digest = (typeof scramMechanisms)[ScramMechanism];

const digestBytes: Readonly<Record<Digest, number>> = { sha256: 32, sha512: 64 };

/** The fewest iterations that a password may be salted with, by RFC 7677. */
export const scramIterationsMin = 4096;
/**
 * The most iterations that a client accepts, four times the most that Kafka's brokers store. Without this limit a malicious server could keep the
 * client's CPU busy.
 */
const scramIterationsAskedMax = 4 * 16_384;

export interface ScramKeys {
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
  readonly iterations: number;
}

export interface ScramUser extends ScramKeys {
  /**
   * Set if the client logs in with a delegation token: the token's owner, who becomes the connection's user, and when the token expires (in milliseconds since
   * 1970). Absent for other logins: the user who logs in becomes the connection's user, without an expiry time.
   */
  readonly actsAs?: { readonly name: string; readonly expiresMs: number };
}

/** Returns the user's keys for the mechanism; undefined if the user does not exist or has no keys for it. */
export type ScramLookup = (user: string, isToken: boolean) => ScramUser | Promise<ScramUser> | undefined;

const hmac = (digest: Digest, key: Uint8Array, data: string | Uint8Array): Buffer =>
  createHmac(digest, key).update(data).digest();
const hash = (digest: Digest, data: Uint8Array): Buffer => createHash(digest).update(data).digest();

function xor(one: Uint8Array, other: Uint8Array): Buffer {
  const out = Buffer.alloc(one.length);
  for (let index = 0; index < out.length; index++) out[index] = one[index]! ^ other[index]!;
  return out;
}

/** An unpredictable nonce of 32 characters. */
export function scramNonce(random: Random): string {
  return random.bytes(24).toString("base64");
}

/** The keys that a server stores for a salted password (RFC 5802 section 3). */
export function scramKeysOf(
  mechanism: ScramMechanism,
  saltedPassword: Uint8Array,
  salt: Buffer,
  iterations: number,
): ScramKeys {
  const digest = scramMechanisms[mechanism];
  return {
    salt,
    iterations,
    storedKey: hash(digest, hmac(digest, saltedPassword, "Client Key")),
    serverKey: hmac(digest, saltedPassword, "Server Key"),
  };
}

export interface ScramServerOptions {
  readonly mechanism: ScramMechanism;
  readonly keysOf: ScramLookup;
  /** The server's part of the nonce. Create a new one for each exchange with `scramNonce`. */
  readonly nonce: string;
  /**
   * A secret from which an unknown user's salt is computed, together with the user's name. The secret stays the same for the life of the broker, so that an
   * unknown user always gets the same salt, like a real one.
   */
  readonly decoySecret: Uint8Array;
}

export class ScramServer implements SaslServer {
  private readonly options: ScramServerOptions;
  private readonly digest: Digest;
  private state: Asked | "begin" | "ended" = "begin";

  constructor(options: ScramServerOptions) {
    this.options = options;
    this.digest = scramMechanisms[options.mechanism];
  }

  step(token: Buffer): SaslStep | Promise<SaslStep> {
    const { state } = this;
    this.state = "ended";
    const text = token.toString("utf8");
    if (state === "begin") return this.first(text);
    return state === "ended"
      ? refused("the client sent a token after the authentication had ended")
      : this.final(text, state);
  }

  private first(text: string): SaslStep | Promise<SaslStep> {
    const message = readClientFirst(text);
    if (message === null) return refused("the client's first SCRAM message is malformed");
    const { authorizationId, extensions, user } = message;
    if (authorizationId !== null && authorizationId !== user)
      return refused("the authorization id differs from the user name");
    const isToken = extensions.get("tokenauth") === "true";
    const known = this.options.keysOf(user, isToken);
    if (known instanceof Promise) return known.then((keys) => this.challenge(message, isToken, keys));
    return this.challenge(message, isToken, known);
  }

  private challenge(message: ClientFirst, isToken: boolean, known: ScramUser | undefined): SaslStep {
    const { bare, gs2Header, nonce, user } = message;
    // An unknown user gets a challenge like any other and fails at the proof, so a client cannot find out which users exist.
    const keys = known ?? this.decoy(user);
    const fullNonce = nonce + this.options.nonce;
    const challenge = `r=${fullNonce},s=${keys.salt.toString("base64")},i=${keys.iterations}`;
    this.state = { bare, challenge, fullNonce, gs2Header, isKnown: known !== undefined, isToken, keys, user };
    return { kind: "continue", bytes: Buffer.from(challenge, "utf8") };
  }

  private final(text: string, asked: Asked): SaslStep {
    const message = readClientFinal(text);
    if (message === null) return refused("the client's last SCRAM message is malformed");
    const { bare, challenge, fullNonce, gs2Header, isKnown, isToken, keys, user } = asked;
    if (message.nonce !== fullNonce) return refused("the nonce differs from the nonce of the server");
    if (message.channelBinding.toString("utf8") !== gs2Header)
      return refused("the channel binding differs from the first message");
    const { digest } = this;
    if (message.proof.length !== digestBytes[digest]) return refused("the proof has the wrong length");
    const authenticated = `${bare},${challenge},${message.withoutProof}`;
    const clientKey = xor(message.proof, hmac(digest, keys.storedKey, authenticated));
    if (!timingSafeEqual(hash(digest, clientKey), keys.storedKey) || !isKnown)
      return refused("unknown user or wrong password");
    const signature = hmac(digest, keys.serverKey, authenticated).toString("base64");
    const bytes = Buffer.from(`v=${signature}`, "utf8");
    const { expiresMs, name } = keys.actsAs ?? { name: user, expiresMs: null };
    return { kind: "authenticated", bytes, user: { name, expiresMs, isByToken: isToken } };
  }

  private decoy(user: string): ScramKeys {
    const { digest } = this;
    const made = hmac(digest, this.options.decoySecret, user);
    return { salt: made.subarray(0, 24), storedKey: made, serverKey: made, iterations: scramIterationsMin };
  }
}

interface Asked {
  readonly bare: string;
  readonly challenge: string;
  readonly fullNonce: string;
  readonly gs2Header: string;
  readonly isKnown: boolean;
  readonly isToken: boolean;
  readonly keys: ScramUser;
  readonly user: string;
}

/** Derives a key from a password by PBKDF2 with the mechanism's digest. `bytes` is the length of the result, which is that of the digest. */
export type StretchPassword = (
  digest: Digest,
  password: string,
  salt: Uint8Array,
  iterations: number,
  bytes: number,
) => Promise<Buffer>;

export interface ScramClientOptions {
  readonly mechanism: ScramMechanism;
  readonly user: string;
  readonly password: string;
  /** Whether `user` is the id of a delegation token, and `password` the token's HMAC. */
  readonly isToken?: boolean;
  /** The client's part of the nonce. Create a new one for each exchange with `scramNonce`. */
  readonly nonce: string;
  readonly stretch: StretchPassword;
}

/**
 * Thrown if the server refuses the login, or if the client refuses the server: for example, because the server cannot prove that it knows the password, or
 * because it asks for too many iterations.
 */
export class ScramRefused extends Error {
  override name = "ScramRefused";
}

export class ScramClient {
  private readonly options: ScramClientOptions;
  private readonly nonce: string;
  private readonly bare: string;
  private expected: Buffer | null = null;

  constructor(options: ScramClientOptions) {
    this.options = options;
    this.nonce = options.nonce;
    const extension = options.isToken === true ? ",tokenauth=true" : "";
    this.bare = `n=${scramName(options.user)},r=${this.nonce}${extension}`;
  }

  first(): Buffer {
    return Buffer.from(`n,,${this.bare}`, "utf8");
  }

  /**
   * Answers the server's challenge: returns the message with the client's proof. Throws ScramRefused if the challenge is malformed, does not continue the
   * client's nonce, or asks for too few or too many iterations.
   */
  async final(challenge: Buffer): Promise<Buffer> {
    const { mechanism, password, stretch } = this.options;
    const digest = scramMechanisms[mechanism];
    const text = challenge.toString("utf8");
    const asked = readServerFirst(text);
    if (asked === null) throw new ScramRefused("the server's first SCRAM message is malformed");
    const { iterations, nonce, salt } = asked;
    if (!nonce.startsWith(this.nonce) || nonce.length === this.nonce.length)
      throw new ScramRefused("the server's nonce does not continue the client's nonce");
    if (iterations < scramIterationsMin || iterations > scramIterationsAskedMax)
      throw new ScramRefused(
        `the server requests ${iterations} iterations; the client accepts ${scramIterationsMin} to ${scramIterationsAskedMax}`,
      );
    const salted = await stretch(digest, password, salt, iterations, digestBytes[digest]);
    const clientKey = hmac(digest, salted, "Client Key");
    const withoutProof = `c=${Buffer.from("n,,").toString("base64")},r=${nonce}`;
    const authenticated = `${this.bare},${text},${withoutProof}`;
    const proof = xor(clientKey, hmac(digest, hash(digest, clientKey), authenticated));
    this.expected = hmac(digest, hmac(digest, salted, "Server Key"), authenticated);
    return Buffer.from(`${withoutProof},p=${proof.toString("base64")}`, "utf8");
  }

  /**
   * Checks the server's last message, which must prove that the server knows the password too. Throws ScramRefused if it does not, or if the server has refused
   * the login.
   */
  check(last: Buffer): void {
    const answer = readServerFinal(last.toString("utf8"));
    if (answer === null || this.expected === null)
      throw new ScramRefused("the server's last SCRAM message is malformed");
    if ("error" in answer) throw new ScramRefused(`the server refused the login: ${answer.error}`);
    const { expected } = this;
    if (answer.signature.length !== expected.length || !timingSafeEqual(answer.signature, expected))
      throw new ScramRefused("the server did not prove that it knows the password");
  }
}
