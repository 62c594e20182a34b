// The SCRAM keys of delegation tokens (KIP-48): the user name is the token's id, the password its HMAC in base64. Keys are computed on the thread pool at a
// token's first login, and cached.
import { pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import type { Clock, Random } from "@blumfeld/core/base";
import { delegationTokenHmac, isExpired, type MetadataImage } from "@blumfeld/core/controller";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import {
  type ScramKeys,
  type ScramMechanism,
  type ScramUser,
  scramIterationsMin,
  scramKeysOf,
  scramMechanisms,
} from "@blumfeld/core/security";

const stretch = promisify(pbkdf2);
/** The limit for cached keys; beyond it the oldest are dropped. */
const tokenKeysMax = 10_000;

export class DelegationTokenKeys {
  private readonly parts: {
    readonly settings: BrokerSettings;
    readonly image: () => MetadataImage | null;
    readonly clock: Clock;
    readonly random: Random;
  };
  private readonly made = new Map<string, Promise<ScramKeys>>();

  constructor(parts: DelegationTokenKeys["parts"]) {
    this.parts = parts;
  }

  /**
   * Returns the SCRAM keys of a delegation token; undefined if the token does not exist or has expired, or if tokens are not configured. A client that logs in
   * with the token acts as its owner, until the token expires.
   */
  keysOf(tokenId: string, mechanism: ScramMechanism): Promise<ScramUser> | undefined {
    const { clock, image, settings } = this.parts;
    const secretKey = settings.get("delegation.token.secret.key");
    const token = image()?.tokens.byId.get(tokenId);
    if (secretKey === null || token === undefined || isExpired(token, clock.wallMs())) return undefined;
    const name = token.owner.slice(token.owner.indexOf(":") + 1);
    const expiresMs = Number(token.expirationTimestampMs);
    return this.keysFor(mechanism, tokenId, secretKey).then((keys) => ({ ...keys, actsAs: { name, expiresMs } }));
  }

  private keysFor(mechanism: ScramMechanism, tokenId: string, secretKey: string): Promise<ScramKeys> {
    const key = `${mechanism} ${tokenId}`;
    let keys = this.made.get(key);
    if (keys === undefined) {
      keys = this.make(mechanism, delegationTokenHmac(secretKey, tokenId).toString("base64"));
      this.made.set(key, keys);
      if (this.made.size > tokenKeysMax) this.made.delete(this.made.keys().next().value!);
    }
    return keys;
  }

  private async make(mechanism: ScramMechanism, password: string): Promise<ScramKeys> {
    const digest = scramMechanisms[mechanism];
    const salt = this.parts.random.bytes(24);
    const salted = await stretch(password, salt, scramIterationsMin, digest === "sha256" ? 32 : 64, digest);
    return scramKeysOf(mechanism, salted, salt, scramIterationsMin);
  }
}
