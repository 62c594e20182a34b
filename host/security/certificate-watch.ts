// Announces the ends of a process's certificates weeks ahead, in a metric and once a day in the log.
import {
  type Clock,
  housekeepingMs,
  type Logger,
  type Meter,
  type TimerHandle,
  type Timers,
  type TlsMaterial,
} from "@blumfeld/core/base";
import { clientCertificatesOf } from "../transport/client-certificates.ts";
import {
  type CertificateExpiry,
  certificateWarningMs,
  expiriesOf,
  expiryText,
  renewalStep,
} from "./certificate-expiry.ts";
import { followStore, type NamedStore } from "./named-stores.ts";

const dayMs = 86_400_000;
const checkMs = 60_000;
/** Some clients get a new certificate every day. Such tools renew it before the last quarter of its life. */
const clientLifeShare = 0.25;

/** Who uses certificates, such as "the listener EXTERNAL", and its present material. It has none without TLS. */
export type CertificateUser = readonly [name: string, tls: (() => TlsMaterial) | null | undefined];

export interface CertificateWatchParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

type Labels = Readonly<Record<string, string>>;

interface Source {
  readonly user: string;
  readonly labels: Labels;
  readonly read: () => readonly CertificateExpiry[];
  /** By subject: the days that were left at the last warning. */
  warnedDays: ReadonlyMap<string, number>;
}

export class CertificateWatch {
  readonly #parts: CertificateWatchParts;
  readonly #sources = new Set<Source>();
  /** Null until there is something to watch. */
  #timer: TimerHandle | null = null;

  constructor(users: readonly CertificateUser[], parts: CertificateWatchParts) {
    this.#parts = parts;
    for (const [user, tls] of users) {
      if (tls == null) continue;
      this.#add(user, {}, ownExpiries(tls));
      this.#add(`a client of ${user}`, {}, () => clientExpiries(tls, parts.clock.wallMs()));
    }
  }

  /** Watches the stores that somebody's settings name. Returns the function that ends this. */
  addStores(user: string, stores: readonly NamedStore[], labels: Labels = {}): () => void {
    const sources = stores.map((store) =>
      this.#add(`${store.setting} of ${user}`, labels, followStore(store, this.#parts.logger)),
    );
    return () => {
      for (const source of sources) this.#sources.delete(source);
    };
  }

  close(): void {
    this.#timer?.cancel();
  }

  #add(user: string, labels: Labels, read: Source["read"]): Source {
    if (this.#timer === null) {
      this.#declareMetric();
      this.#checkAll();
    }
    const source: Source = { user, labels, read, warnedDays: new Map() };
    this.#sources.add(source);
    this.#check(source);
    return source;
  }

  #declareMetric(): void {
    this.#parts.meter.collect(async (reading) => {
      const add = reading.gauge(
        "blumfeld_certificate_expiry_timestamp_seconds",
        "When a certificate of this process expires, in seconds since 1970.",
      );
      for (const { labels, read, user } of this.#sources)
        for (const { expiresMs, subject } of read()) add(expiresMs / 1000, { ...labels, used_by: user, subject });
    });
  }

  #checkAll(): void {
    const { timers } = this.#parts;
    this.#timer = timers.after(housekeepingMs(timers, checkMs), () => this.#checkAll());
    for (const source of this.#sources) this.#check(source);
  }

  #check(source: Source): void {
    const { clock, logger } = this.#parts;
    const nowMs = clock.wallMs();
    const warnedDays = new Map<string, number>();
    for (const expiry of source.read()) {
      const leftMs = expiry.expiresMs - nowMs;
      if (leftMs >= certificateWarningMs) continue;
      const leftDays = Math.floor(leftMs / dayMs);
      warnedDays.set(expiry.subject, leftDays);
      if (source.warnedDays.get(expiry.subject) === leftDays) continue;
      logger[leftMs < 0 ? "error" : "warn"]({ leftDays }, `${expiryText(source.user, expiry, nowMs)}: ${renewalStep}`);
    }
    source.warnedDays = warnedDays;
  }
}

function ownExpiries(tls: () => TlsMaterial): Source["read"] {
  const parsed = new WeakMap<TlsMaterial, CertificateExpiry[]>();
  return () => {
    const material = tls();
    if (!parsed.has(material)) parsed.set(material, expiriesOf(material));
    return parsed.get(material)!;
  };
}

/** Only those whose renewal is overdue. A client may be gone for good, so it is forgotten a day after the end. */
function clientExpiries(listener: object, nowMs: number): CertificateExpiry[] {
  const known = clientCertificatesOf(listener);
  for (const { expiresMs, subject } of known.values()) if (expiresMs + dayMs < nowMs) known.delete(subject);
  return [...known.values()].filter(
    ({ expiresMs, issuedMs }) =>
      expiresMs - nowMs < Math.min(certificateWarningMs, clientLifeShare * (expiresMs - issuedMs)),
  );
}
