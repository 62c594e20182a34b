// The public keys of an identity provider (JWKS), with which the signatures of its tokens are checked. The keys are used until newer ones arrive, so users with
// a valid token can log in even while the provider is down. Keys are fetched only when somebody logs in.

import { backoffMs, type Logger, sleep, type TlsMaterial, within } from "@blumfeld/core/base";
import type { JWTVerifyGetKey } from "jose";
import { systemTimers } from "../process/system-timers.ts";
import { askProvider, TokenRefused } from "./provider-answer.ts";

/** How long a login waits for newer keys if the existing ones are older than `refreshMs`. */
const newerKeysMsMax = 1_000;

export interface ProviderKeysOptions {
  readonly keysUrl: string;
  /** If the keys are older than this, they are fetched again (sasl.oauthbearer.jwks.endpoint.refresh.ms). */
  readonly refreshMs: number;
  /**
   * The wait after the first failed request (sasl.oauthbearer.jwks.endpoint.retry.backoff.ms). It doubles after each further failed request, up to
   * `retryMsMax`.
   */
  readonly retryMs: number;
  /**
   * The longest wait after a failed request for the keys. It is also used in two other cases:
   *
   * - If there are no keys yet, a login tries to fetch them for this long.
   * - If tokens name unknown keys, newer keys are fetched at most once in this time.
   */
  readonly retryMsMax: number;
  /** The certificate authorities that are trusted for `keysUrl`. Default or null: those built into Node.js. */
  readonly tls?: TlsMaterial | null;
  readonly logger?: Logger;
}

export class ProviderKeys {
  private readonly options: ProviderKeysOptions;
  private keys: JWTVerifyGetKey | null = null;
  private fetchedMs = 0;
  private failureCount = 0;
  private failedMs = 0;
  private fetching: Promise<void> | null = null;

  constructor(options: ProviderKeysOptions) {
    this.options = options;
  }

  /** The public key that a token names in its header. Throws TokenRefused if the provider has never answered, and JOSEError if the provider has no such key. */
  readonly keyOf: JWTVerifyGetKey = async (header, token) => {
    const { errors } = await import("jose");
    const keys = await this.current();
    try {
      return await keys(header, token);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey) || !(await this.isNewerFetched())) throw error;
      return this.keys!(header, token);
    }
  };

  private async current(): Promise<JWTVerifyGetKey> {
    const { refreshMs, retryMsMax } = this.options;
    if (this.keys === null) {
      await this.fetchOnce(() => this.untilFetched(performance.now() + retryMsMax));
      return this.keys!;
    }
    const nowMs = performance.now();
    if (nowMs - this.fetchedMs >= refreshMs && nowMs - this.failedMs >= this.pauseMs) {
      const isFirstTry = this.failureCount === 0;
      const fetched = this.fetchOnce(() => this.fetch()).catch(() => {});
      // If the last request to the identity provider has failed, logins do not wait for the next one. They use the keys that were fetched before.
      if (isFirstTry) await within(systemTimers, newerKeysMsMax, fetched);
    }
    return this.keys;
  }

  /**
   * Fetches newer keys because a token names an unknown one. Returns whether newer keys have arrived. Limited in frequency, since anyone can send a token with
   * an invented key id.
   */
  private async isNewerFetched(): Promise<boolean> {
    const askedMs = Math.max(this.fetchedMs, this.failedMs);
    if (this.fetching === null && performance.now() - askedMs < this.options.retryMsMax) return false;
    return this.fetchOnce(() => this.fetch()).then(
      () => true,
      () => false,
    );
  }

  /** How many milliseconds must pass after the last failed request before the next one. Depends on the number of failures in a row. */
  private get pauseMs(): number {
    const { retryMs, retryMsMax } = this.options;
    return this.failureCount === 0 ? 0 : backoffMs(Math.max(1, retryMs), retryMsMax, this.failureCount - 1);
  }

  /** Calls `fetch`, unless an earlier call is still running: then the caller waits for that one. */
  private fetchOnce(fetch: () => Promise<void>): Promise<void> {
    this.fetching ??= fetch().finally(() => {
      this.fetching = null;
    });
    return this.fetching;
  }

  /**
   * Fetches the keys, and repeats a failed request until `endMs`. A login waits for this only if there are no keys at all. So a short failure of the provider
   * delays such logins, but does not make them fail.
   */
  private async untilFetched(endMs: number): Promise<void> {
    this.failureCount = 0;
    for (;;) {
      try {
        return await this.fetch();
      } catch (error) {
        const { pauseMs } = this;
        if (performance.now() + pauseMs > endMs) throw error;
        await sleep(systemTimers, pauseMs);
      }
    }
  }

  private async fetch(): Promise<void> {
    const { keysUrl, logger, tls = null } = this.options;
    try {
      const { createLocalJWKSet } = await import("jose");
      const { body, status } = await askProvider(keysUrl, { headers: { accept: "application/json" }, tls });
      if (status !== 200) throw new TokenRefused(`${keysUrl} returned status ${status}`);
      this.keys = createLocalJWKSet(body as never);
      this.fetchedMs = performance.now();
      this.failureCount = 0;
    } catch (error) {
      this.failedMs = performance.now();
      this.failureCount += 1;
      if (this.keys !== null)
        logger?.warn(
          { url: keysUrl },
          `the identity provider's keys cannot be fetched again, so the previous keys stay in use: ${(error as Error).message}`,
        );
      throw error;
    }
  }
}
