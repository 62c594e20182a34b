// Remembers the certificates with which clients have logged in at a listener, so that their ends can be announced.
import type { X509Certificate } from "node:crypto";

export interface ClientCertificate {
  readonly subject: string;
  readonly issuedMs: number;
  readonly expiresMs: number;
}

/** A listener keeps those that expire first. */
const subjectsMax = 100;

const byListener = new WeakMap<object, Map<string, ClientCertificate>>();

/** By their subjects. `listener` is the function that gives the listener its TLS material. */
export function clientCertificatesOf(listener: object): Map<string, ClientCertificate> {
  const known = byListener.get(listener) ?? new Map<string, ClientCertificate>();
  byListener.set(listener, known);
  return known;
}

type Facts = Pick<X509Certificate, "subject" | "validFrom" | "validTo">;

export const subjectOf = ({ subject }: Facts): string => (subject ?? "without a subject").replaceAll("\n", ", ");

/** A client's renewed certificate replaces its former one. */
export function noteClientCertificate(listener: object, certificate: Facts): void {
  const known = clientCertificatesOf(listener);
  const subject = subjectOf(certificate);
  known.set(subject, {
    subject,
    issuedMs: Date.parse(certificate.validFrom),
    expiresMs: Date.parse(certificate.validTo),
  });
  if (known.size <= subjectsMax) return;
  const last = [...known.values()].reduce((one, other) => (other.expiresMs > one.expiresMs ? other : one));
  known.delete(last.subject);
}
