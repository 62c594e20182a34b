// Limits the number and the rate of connections, in total, by listener and by address. This class only decides whether a connection is accepted: the listener
// asks it before reading anything from a client.
import { type Clock, RecentMap } from "@blumfeld/core/base";

export interface ConnectionLimitsOptions {
  /** max.connections: how many connections the broker may have open in total. When there are that many, only the listener for brokers accepts new ones. */
  readonly connectionsMax: number;
  /** max.connections.per.ip: how many connections an address may have open. */
  readonly connectionsPerIpMax: number;
  /** max.connections.per.ip.overrides: how many connections single addresses may have open, by address. */
  readonly connectionsPerIpMaxOf: ReadonlyMap<string, number>;
  /** max.connection.creation.rate: how many new connections a second the broker accepts, not counting those on the listener for brokers. */
  readonly connectionRateMax: number;
  /** The limits of a single listener: listener.name.….max.connections and ….max.connection.creation.rate. Default: none. */
  readonly ofListener?: (name: string) => ListenerLimits;
}

export interface ListenerLimits {
  readonly connectionsMax: number;
  readonly connectionRateMax: number;
}

export interface ListenerKey {
  readonly name: string;
  /** If true, the broker's total limit for connections does not apply to this listener, so that clients cannot use up the connections that brokers need. */
  readonly isProtected: boolean;
}

/** The quota connection_creation_rate of an address (KIP-612). */
export type AddressRate = (address: string) => number;

/** A new connection above the allowed rate has to wait. If the wait would be longer than this, the connection is closed instead. */
export const admissionDelayMsMax = 1_000;
/** For how many addresses the rate of new connections is tracked at the same time. */
const pacedAddressCountMax = 20_000;
const unlimited = 0x7fff_ffff;

/**
 * Computes how long a new connection has to wait so that the rate stays within its limit. As many connections as the rate allows in one second may come at
 * once.
 */
class Pace {
  private nextAtMs = 0;

  delayMs(nowMs: number): number {
    return Math.max(0, this.nextAtMs - nowMs);
  }

  take(rateMax: number, nowMs: number): void {
    this.nextAtMs = Math.max(this.nextAtMs, nowMs - 1_000) + 1_000 / rateMax;
  }
}

export class ConnectionLimits {
  private readonly options: ConnectionLimitsOptions;
  private readonly clock: Clock;
  private readonly addressRate: AddressRate;
  private total = 0;
  private readonly byAddress = new Map<string, number>();
  private readonly byListener = new Map<string, { count: number; readonly pace: Pace }>();
  private readonly pace = new Pace();
  private readonly addressPaces = new RecentMap<string, Pace>(pacedAddressCountMax / 2, 2 * admissionDelayMsMax);

  constructor(options: ConnectionLimitsOptions, clock: Clock, addressRate: AddressRate = () => unlimited) {
    this.options = options;
    this.clock = clock;
    this.addressRate = addressRate;
  }

  /** Decides whether to accept a new connection. Returns a negative number if it is refused. Otherwise counts it, and returns for how many ms it must wait. */
  admit(address: string, listener: ListenerKey): number {
    const { options } = this;
    const own = this.listenerOf(listener.name);
    const ownLimits = options.ofListener?.(listener.name);
    const ofAddress = this.byAddress.get(address) ?? 0;
    const perIpMax = options.connectionsPerIpMaxOf.get(address) ?? options.connectionsPerIpMax;
    if (ofAddress >= perIpMax || own.count >= (ownLimits?.connectionsMax ?? unlimited)) return -1;
    // The total limit does not apply to the listener for brokers, so clients can never keep brokers from connecting to each other.
    if (!listener.isProtected && this.total >= options.connectionsMax) return -1;
    const delayMs = this.paced([
      [listener.isProtected ? unlimited : options.connectionRateMax, () => this.pace],
      [ownLimits?.connectionRateMax ?? unlimited, () => own.pace],
      [this.addressRate(address), (nowMs) => this.addressPace(address, nowMs)],
    ]);
    if (delayMs > admissionDelayMsMax) return -1;
    this.total++;
    own.count++;
    this.byAddress.set(address, ofAddress + 1);
    return delayMs;
  }

  /**
   * Returns how many ms the new connection has to wait to keep within all of the rate limits. If that is longer than `admissionDelayMsMax`, the connection will
   * be refused, and does not count towards any of the rates.
   */
  private paced(rates: readonly (readonly [rateMax: number, paceAt: (nowMs: number) => Pace])[]): number {
    const bounded = rates.filter(([rateMax]) => rateMax < unlimited);
    if (bounded.length === 0) return 0;
    const nowMs = this.clock.monotonicMs();
    const paces = bounded.map(([rateMax, paceAt]) => ({ rateMax, pace: paceAt(nowMs) }));
    const delayMs = Math.max(...paces.map(({ pace, rateMax }) => (rateMax > 0 ? pace.delayMs(nowMs) : Infinity)));
    if (delayMs <= admissionDelayMsMax) for (const { pace, rateMax } of paces) pace.take(rateMax, nowMs);
    return delayMs;
  }

  private addressPace(address: string, nowMs: number): Pace {
    let pace = this.addressPaces.get(address, nowMs);
    if (pace === undefined) {
      pace = new Pace();
      this.addressPaces.set(address, pace, nowMs);
    }
    return pace;
  }

  private listenerOf(name: string): { count: number; readonly pace: Pace } {
    let own = this.byListener.get(name);
    if (own === undefined) {
      own = { count: 0, pace: new Pace() };
      this.byListener.set(name, own);
    }
    return own;
  }

  release(address: string, listener: ListenerKey): void {
    this.total--;
    this.listenerOf(listener.name).count--;
    const ofAddress = (this.byAddress.get(address) ?? 1) - 1;
    if (ofAddress <= 0) this.byAddress.delete(address);
    else this.byAddress.set(address, ofAddress);
  }
}
