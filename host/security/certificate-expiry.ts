// Finds out when certificates expire.
import { X509Certificate } from "node:crypto";
import type { TlsMaterial } from "@blumfeld/core/base";
import { subjectOf } from "../transport/client-certificates.ts";

const dayMs = 86_400_000;
/** A little less than the 30 days before expiry at which tools usually renew, so that a working renewal is silent. */
export const certificateWarningMs = 28 * dayMs;

export interface CertificateExpiry {
  readonly subject: string;
  readonly expiresMs: number;
}

export function expiryOf(certificate: X509Certificate): CertificateExpiry {
  return { subject: subjectOf(certificate), expiresMs: Date.parse(certificate.validTo) };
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
