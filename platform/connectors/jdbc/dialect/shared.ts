// What the dialects of several databases have in common: logical types and TLS options.
import { readFileSync } from "node:fs";
import type { ConnectionOptions } from "node:tls";
import { logicalNames, type Schema } from "@blumfeld/connect";

const logical = new Map(Object.entries(logicalNames).map(([short, name]) => [name as string, short]));

/** Which of Connect's logical types the schema has: `decimal`, `date`, `time` or `timestamp`. Null for a schema of another type. */
export function logicalName(schema: Schema): keyof typeof logicalNames | null {
  return (logical.get(schema.name ?? "") as keyof typeof logicalNames | undefined) ?? null;
}

/**
 * The TLS options to try one after another; false stands for a connection without TLS. With `prefer`, the default of the JDBC drivers for PostgreSQL and MySQL,
 * the client first tries TLS, and connects again without it if the server has no TLS.
 */
export function tlsChoices(mode: string, certificateFile: string | undefined): readonly (ConnectionOptions | false)[] {
  if (/^allow$/i.test(mode)) return [false, { rejectUnauthorized: false }];
  return /^prefer(red)?$/i.test(mode) ? [{ rejectUnauthorized: false }, false] : [tlsOf(mode, certificateFile)];
}

/** Returns Node.js's TLS options for a security level. The drivers of PostgreSQL, MySQL and MariaDB have different names for the same levels. False: no TLS. */
function tlsOf(mode: string, certificateFile: string | undefined): ConnectionOptions | false {
  const ca = certificateFile === undefined ? {} : { ca: pemOf(certificateFile) };
  switch (mode.toLowerCase().replace("_", "-")) {
    case "require":
    case "required":
    case "trust":
      return { rejectUnauthorized: false };
    case "verify-ca":
      return { ...ca, checkServerIdentity: () => undefined };
    case "verify-full":
    case "verify-identity":
      return ca;
    case "disable":
    case "disabled":
      return false;
    default:
      throw new TypeError(
        `${JSON.stringify(mode)} is not a valid TLS mode; write disable, prefer, require, verify-ca or verify-full`,
      );
  }
}

/** MariaDB's driver takes a certificate itself as well as the name of its file. */
function pemOf(given: string): Buffer {
  return given.startsWith("-----BEGIN") ? Buffer.from(given) : readFileSync(given);
}
