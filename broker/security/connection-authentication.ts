// The SASL login of one connection (KIP-43, KIP-152, KIP-368). Before it succeeds, only the requests of its next step are allowed.
//
//   state       → state       cause
//   begin       → handshaken  SaslHandshake with a mechanism of the listener
//   handshaken  → handshaken  a token that requires another one
//   handshaken  → through     the last token was right
//   through     → handshaken  SaslHandshake again, with the same mechanism; the principal must stay the same
//   any         → failed      a wrong token, an unknown mechanism or a step out of order: the connection is closed
import type { Clock } from "@blumfeld/core/base";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { type SaslServer, type SaslStep, saslTokenBytesMax } from "@blumfeld/core/security";
import type { Principal } from "../base/security-interfaces.ts";

/** The shortest time between two logins on one connection. If a client logs in again sooner, it gets error 34 (ILLEGAL_SASL_STATE), as in Kafka. */
const reauthenticationIntervalMsMin = 1000;

export interface SaslMechanisms {
  /** For each mechanism, by its name: a function that creates the server's side of one login. */
  readonly byName: ReadonlyMap<string, () => SaslServer>;
  /** connections.max.reauth.ms; 0: sessions do not expire. */
  readonly sessionMsMax: number;
  /** connection.failed.authentication.delay.ms: how long the response to a failed login is delayed. */
  readonly failureDelayMs: number;
  /** sasl.server.max.receive.size: the largest frame that a client may send before its login. */
  readonly receiveBytesMax: number;
  readonly clock: Clock;
  /** Called after each login, successful or not. */
  readonly onLogin?: ((login: Login) => void) | undefined;
}

export interface Login {
  readonly mechanism: string;
  readonly address: string;
  /** The user that has logged in; null if the login failed. */
  readonly principal: Principal | null;
  /** Why the login failed. For the operator, never for the client. */
  readonly reason: string | null;
}

export type TokenOutcome =
  | { readonly kind: "continue"; readonly bytes: Buffer }
  | {
      readonly kind: "through";
      readonly bytes: Buffer;
      readonly principal: Principal;
      readonly sessionLifetimeMs: number;
    }
  | { readonly kind: "failed"; readonly message: string; readonly reason: string };

export class ConnectionAuthentication {
  private readonly mechanisms: SaslMechanisms;
  /** The client's address. */
  private readonly address: string;
  private state: "begin" | "handshaken" | "through" | "failed" = "begin";
  private mechanism = "";
  private server: SaslServer | null = null;
  private principal: Principal | null = null;
  private sessionEndMs = Number.POSITIVE_INFINITY;
  private lastHandshakeMs = Number.NEGATIVE_INFINITY;
  private isRaw = false;

  constructor(mechanisms: SaslMechanisms, address = "") {
    this.mechanisms = mechanisms;
    this.address = address;
  }

  /** How long the answer to a failed login is delayed. */
  get failureDelayMs(): number {
    return this.mechanisms.failureDelayMs;
  }

  /** The frame size limit before the first login; null after it, when the node's general limit applies. */
  get frameBytesMax(): number | null {
    return this.principal === null ? this.mechanisms.receiveBytesMax : null;
  }

  /** Whether the client now sends SASL tokens without a request header. It does so after SaslHandshake v0, until the login ends. */
  get takesTokens(): boolean {
    return this.isRaw && this.state === "handshaken";
  }

  /** Whether a mechanism was agreed on and SaslAuthenticate must follow. */
  get awaitsToken(): boolean {
    return this.state === "handshaken" && !this.isRaw;
  }

  mayServe(key: ApiKey): boolean {
    switch (this.state) {
      case "begin":
        return key === ApiKey.ApiVersions || key === ApiKey.SaslHandshake;
      case "handshaken":
        return key === ApiKey.SaslAuthenticate && !this.isRaw;
      case "through":
        return key === ApiKey.SaslHandshake || this.mechanisms.clock.monotonicMs() < this.sessionEndMs;
      case "failed":
        return false;
    }
  }

  onHandshake(mechanism: string, version: number): { readonly errorCode: ErrorCode; readonly mechanisms: string[] } {
    const names = [...this.mechanisms.byName.keys()];
    const nowMs = this.mechanisms.clock.monotonicMs();
    const isAgain = this.state === "through";
    const isTooSoon = isAgain && nowMs - this.lastHandshakeMs < reauthenticationIntervalMsMin;
    if (isTooSoon || (this.state !== "begin" && !isAgain))
      return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] };
    const create = this.mechanisms.byName.get(mechanism);
    if (create === undefined || (isAgain && mechanism !== this.mechanism)) {
      this.state = "failed";
      return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms: names };
    }
    this.lastHandshakeMs = nowMs;
    this.mechanism = mechanism;
    this.server = create();
    this.isRaw = version === 0;
    this.state = "handshaken";
    return { errorCode: ErrorCode.NONE, mechanisms: names };
  }

  /** Handles a SASL token of the client. Returns null if no token is expected now. */
  onToken(token: Buffer): TokenOutcome | Promise<TokenOutcome> | null {
    const { server } = this;
    if (this.state !== "handshaken" || server === null) return null;
    if (token.length > saslTokenBytesMax) return this.fail(`a token of ${token.length} bytes`);
    const step = server.step(token);
    return step instanceof Promise ? step.then((settled) => this.settle(settled)) : this.settle(step);
  }

  private settle(step: SaslStep): TokenOutcome {
    if (step.kind === "continue") return step;
    if (step.kind === "refused") return this.fail(step.reason);
    const principal: Principal = { principalType: "User", name: step.user.name, isByToken: step.user.isByToken };
    if (this.principal !== null && this.principal.name !== principal.name)
      return this.fail(
        `the client authenticated again as ${principal.name}, but the connection belongs to ${this.principal.name}`,
      );
    this.principal = principal;
    this.server = null;
    this.isRaw = false;
    this.state = "through";
    const { clock, sessionMsMax } = this.mechanisms;
    const untilExpiryMs =
      step.user.expiresMs === null ? Number.POSITIVE_INFINITY : Math.max(0, step.user.expiresMs - clock.wallMs());
    const lifetimeMs = Math.min(untilExpiryMs, sessionMsMax > 0 ? sessionMsMax : Number.POSITIVE_INFINITY);
    this.sessionEndMs = clock.monotonicMs() + lifetimeMs;
    const sessionLifetimeMs = Number.isFinite(lifetimeMs) ? lifetimeMs : 0;
    this.mechanisms.onLogin?.({ mechanism: this.mechanism, address: this.address, principal, reason: null });
    return { kind: "through", bytes: step.bytes, principal, sessionLifetimeMs };
  }

  /** Ends the login as failed. The client always gets the same message, whatever was wrong. */
  private fail(reason: string): TokenOutcome {
    this.state = "failed";
    this.server = null;
    this.mechanisms.onLogin?.({ mechanism: this.mechanism, address: this.address, principal: null, reason });
    const message = `Authentication failed during authentication due to invalid credentials with SASL mechanism ${this.mechanism}`;
    return { kind: "failed", message, reason };
  }
}
