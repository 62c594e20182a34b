// Decides what happens to each parameter of `connection.url`. A parameter works, or is refused, or is named in the log
// as one without effect. One that bears on TLS is never without effect.
import type { DatabaseUrl } from "./url.ts";

/** The parameters that work, each with the values that it takes in lower case. An empty list allows any value. */
type Known = Readonly<Record<string, readonly string[]>>;

const any: readonly string[] = [];
/** A parameter without a value, as in `?ssl`, is true. */
const flag = ["true", "false", "", "1", "0", "yes", "no"];
const tlsModes = [
  ...["disable", "disabled", "allow", "prefer", "preferred", "require", "required", "trust"],
  ...["verify-ca", "verify_ca", "verify-full", "verify_full", "verify-identity", "verify_identity"],
];

const postgresql: Known = {
  user: any,
  password: any,
  ApplicationName: any,
  options: any,
  currentSchema: any,
  connectTimeout: any,
  loginTimeout: any,
  socketTimeout: any,
  targetServerType: [
    ...["any", "primary", "master", "secondary", "slave"],
    ...["preferprimary", "prefersecondary", "preferslave"],
  ],
  ssl: flag,
  sslmode: tlsModes,
  sslrootcert: any,
  sslcert: any,
  sslkey: any,
  sslpassword: any,
  sslfactory: ["nonvalidatingfactory", "libpqfactory", "defaultjavasslfactory"].map(
    (name) => `org.postgresql.ssl.${name}`,
  ),
  sslNegotiation: ["postgres", "direct"],
  sslResponseTimeout: any,
  gssEncMode: ["disable", "allow", "prefer"],
  channelBinding: ["disable", "prefer"],
};

const mysql: Known = {
  user: any,
  password: any,
  connectTimeout: any,
  sessionVariables: any,
  allowPublicKeyRetrieval: flag,
  jdbcCompliantTruncation: flag,
  zeroDateTimeBehavior: ["convert_to_null", "converttonull", "exception", "round"],
  sslMode: tlsModes,
  useSSL: flag,
  requireSSL: flag,
  serverSslCert: any,
  tlsVersions: any,
  verifyServerCertificate: flag,
  trustServerCertificate: flag,
  disableSslHostnameVerification: flag,
};

const sqlite: Known = {
  foreign_keys: [...flag, "on", "off"],
  journal_mode: ["delete", "truncate", "persist", "memory", "wal", "off"],
  synchronous: ["off", "normal", "full", "extra", "0", "1", "2", "3"],
};

const known = { postgresql, mysql, sqlite };
const otherNames: Readonly<Record<string, string>> = {
  enabledtlsprotocols: "tlsversions",
  enabledsslprotocolsuites: "tlsversions",
};
/** Matches names with "ssl" or "tls" at the start of a word, and other names that are about encryption. */
const aboutTls =
  /(^|[^a-zA-Z])(ssl|tls)|Ssl|SSL|Tls|TLS|^(use|require|enable)(ssl|tls)|[cC]ert|[kK]ey[sS]tore|[tT]rust[sS]tore|[eE]ncrypt|[cC]ipher/;
const tlsAdvice = {
  postgresql: "TLS is set with sslmode, and with sslrootcert, sslcert and sslkey, which name PEM files",
  mysql: "TLS is set with sslMode, and with serverSslCert, which names a PEM file",
  sqlite: "SQLite's files are not encrypted",
};

export const isOn = (value: string | undefined): boolean => value !== undefined && /^(true|1|yes|on|)$/i.test(value);
export const isOff = (value: string | undefined): boolean => value !== undefined && !isOn(value);

export interface CheckedUrl {
  /** The URL with only the parameters that work. Their names are spelled as in the tables above. */
  readonly url: DatabaseUrl;
  readonly unused: readonly string[];
}

/** Sorts the parameters of a URL. Names may be in any case. Throws a TypeError for a parameter that is refused. */
export function checkParameters(url: DatabaseUrl): CheckedUrl {
  const table = known[url.kind];
  const parameters = new Map<string, string>();
  const unused: string[] = [];
  for (const [given, value] of url.parameters) {
    const lower = otherNames[given.toLowerCase()] ?? given.toLowerCase();
    const name = Object.keys(table).find((each) => each.toLowerCase() === lower);
    if (name === undefined) {
      unused.push(given);
      continue;
    }
    const allowed = table[name]!;
    if (allowed.length > 0 && !allowed.includes(value.toLowerCase()))
      throw new TypeError(
        `connection.url has ${given}=${value}, which is not supported; write one of ${allowed.filter(Boolean).join(", ")}`,
      );
    parameters.set(name, value);
    // MariaDB's driver, which spells the parameter in this way, also checks the server's certificate.
    if (given === "useSsl" && isOn(value) && url.address.startsWith("mariadb:") && !parameters.has("sslMode"))
      parameters.set("sslMode", "verify-full");
  }
  const checked = { ...url, parameters };
  const [refused] = unused.filter((name) => aboutTls.test(name) && !isOff(flagIn(url.parameters.get(name)!)));
  const isPlainByChoice = /^disable/i.test(parameters.get("sslmode") ?? parameters.get("sslMode") ?? "");
  if (refused !== undefined && !isPlainByChoice && !isOff(parameters.get("useSSL")))
    throw new TypeError(`connection.url has the parameter ${refused}, which is not supported; ${tlsAdvice[url.kind]}`);
  return { url: checked, unused };
}

const flagIn = (value: string): string | undefined => (flag.includes(value.toLowerCase()) ? value : undefined);
