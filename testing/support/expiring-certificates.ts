// Certificates for 127.0.0.1 that expire at a chosen time.
import { createAuthority, createBrokerCertificate, type PemPair } from "@blumfeld/cli/secure/certificates.ts";

const dayMs = 86_400_000;

export const authorityEndingAt = (endMs: number): Promise<PemPair> => createAuthority(endMs - 3650 * dayMs, "test");

export async function certificateEndingAt(endMs: number, authority?: PemPair): Promise<PemPair> {
  const issuedMs = endMs - 397 * dayMs;
  return createBrokerCertificate(authority ?? (await createAuthority(issuedMs, "test")), ["127.0.0.1"], issuedMs);
}
