// Certificates for 127.0.0.1 that expire at a chosen time.
import {
  createAuthority,
  createBrokerCertificate,
  type PemPair,
  renewedAuthority,
} from "@blumfeld/cli/secure/certificates.ts";

export type { PemPair };

const dayMs = 86_400_000;

export const authorityEndingAt = (endMs: number): Promise<PemPair> => createAuthority(endMs - 3650 * dayMs, "test");

/** The certificate that the authority had before, with the same name and key. It must end at least two days earlier. */
export const predecessorEndingAt = async (endMs: number, authority: PemPair): Promise<PemPair> =>
  (await renewedAuthority(authority, endMs - 3650 * dayMs))!.authority;

export async function certificateEndingAt(endMs: number, authority?: PemPair): Promise<PemPair> {
  const issuedMs = endMs - 397 * dayMs;
  return createBrokerCertificate(authority ?? (await createAuthority(issuedMs, "test")), ["127.0.0.1"], issuedMs);
}
