// Finds out when certificates expire, and announces it weeks ahead in a metric and in the log.
import { X509Certificate } from "node:crypto";
import {
  type Clock,
  housekeepingMs,
  type Logger,
  type Meter,
  type TimerHandle,
  type Timers,
  type TlsMaterial,
} from "@blumfeld/core/base";

const dayMs = 86_400_000;
/** A little less than the 30 days before expiry at which tools usually renew, so that a working renewal is silent. */
export const certificateWarningMs = 28 * dayMs;
const checkMs = 60_000;

export interface CertificateExpiry {
  readonly subject: string;
  readonly expiresMs: number;
}

export function expiryOf({ subject, validTo }: X509Certificate): CertificateExpiry {
  return { subject: (subject ?? "without a subject").replaceAll("\n", ", "), expiresMs: Date.parse(validTo) };
}

function certificatesIn(pem: string): X509Certificate[] {
  const blocks = pem.matchAll(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return Array.from(blocks, ([block]) => new X509Certificate(block));
}

function lastToExpire(certificates: readonly X509Certificate[]): CertificateExpiry[] {
  return certificates
    .map(expiryOf)
    .sort((left, right) => left.expiresMs - right.expiresMs)
    .slice(-1);
}

/**
 * The certificates that connections with this material depend on, one for each subject. A truststore often keeps old
 * authorities that nobody uses. So only the issuers of the own and the peers' certificates count, and the authority
 * that expires last.
 */
export function expiriesOf(
  material: Pick<TlsMaterial, "identities" | "trusted">,
  peers: readonly X509Certificate[] = [],
): CertificateExpiry[] {
  const own = material.identities.flatMap(({ certificateChain }) => certificatesIn(certificateChain));
  const trusted = material.trusted?.flatMap(certificatesIn) ?? [];
  const issuers = [...own, ...peers].flatMap((one) => lastToExpire(trusted.filter((other) => one.checkIssued(other))));
  const all = [...own.map(expiryOf), ...issuers, ...lastToExpire(trusted)];
  // The map keeps the last entry of a subject, which must be the first to expire.
  all.sort((left, right) => right.expiresMs - left.expiresMs);
  return [...new Map(all.map((one) => [one.subject, one])).values()];
}

export function expiryText(user: string, { expiresMs, subject }: CertificateExpiry, nowMs: number): string {
  const verb = expiresMs < nowMs ? "expired" : "expires";
  return `the certificate ${subject} of ${user} ${verb} at ${new Date(expiresMs).toISOString()}`;
}

export const renewalStep = "put a renewed certificate into its keystore or truststore; a changed file needs no restart";

/** Who uses certificates, such as "the listener EXTERNAL", and its present material. It has none without TLS. */
export type CertificateUser = readonly [name: string, tls: (() => TlsMaterial) | null | undefined];

export interface CertificateWatchParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly meter: Meter;
}

/** Warns once a day of each certificate that expires soon. Returns a function that ends this. */
export function watchCertificates(users: readonly CertificateUser[], parts: CertificateWatchParts): () => void {
  const { clock, logger, meter, timers } = parts;
  if (users.every(([, tls]) => tls == null)) return () => {};
  const parsed = new WeakMap<TlsMaterial, CertificateExpiry[]>();
  function* present(): Generator<[string, CertificateExpiry]> {
    for (const [user, tls] of users) {
      const material = tls?.();
      if (material === undefined) continue;
      if (!parsed.has(material)) parsed.set(material, expiriesOf(material));
      for (const expiry of parsed.get(material)!) yield [user, expiry];
    }
  }
  meter.collect(async (reading) => {
    const add = reading.gauge(
      "blumfeld_certificate_expiry_timestamp_seconds",
      "When a certificate of this process expires, in seconds since 1970.",
    );
    for (const [user, { expiresMs, subject }] of present()) add(expiresMs / 1000, { used_by: user, subject });
  });
  const warnedDays = new WeakMap<CertificateExpiry, number>();
  let timer: TimerHandle;
  const check = (): void => {
    timer = timers.after(housekeepingMs(timers, checkMs), check);
    const nowMs = clock.wallMs();
    for (const [user, expiry] of present()) {
      const leftMs = expiry.expiresMs - nowMs;
      const leftDays = Math.floor(leftMs / dayMs);
      if (leftMs >= certificateWarningMs || warnedDays.get(expiry) === leftDays) continue;
      warnedDays.set(expiry, leftDays);
      logger[leftMs < 0 ? "error" : "warn"]({ leftDays }, `${expiryText(user, expiry, nowMs)}: ${renewalStep}`);
    }
  };
  check();
  return () => timer.cancel();
}
