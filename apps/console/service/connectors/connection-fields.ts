// Knows by their names which settings of a connector make up its connection, and which of them a failure points to.

const address = /^(database|connection|http)\.(hostname|host|url)$/;
const port = /^(database|connection)\.port$/;
const user = /^(database|connection)\.(user|username)$/;
const password = /^(database|connection)\.password$/;
const database = /^database\.dbname$/;
/** In the order in which a form asks for them. */
const parts = [address, port, user, password, database];

const matching = (names: readonly string[], patterns: readonly RegExp[]): string[] =>
  patterns.flatMap((pattern) => names.filter((name) => pattern.test(name)));

export const connectionFields = (names: readonly string[]): string[] => matching(names, parts);

/** The first row that fits a message counts. */
const causes: readonly (readonly [message: RegExp, fields: readonly RegExp[]])[] = [
  [/ENOTFOUND|EAI_AGAIN/, [address]],
  [/ECONNREFUSED|ECONNRESET|ETIMEDOUT|E(HOST|NET)UNREACH|does not respond/, [address, port]],
  [/SQLSTATE 3D000|Unknown database/i, [database, /\.url$/]],
  [/SQLSTATE 28|Access denied|authentication failed|status 401/i, [user, password]],
  [/\b(SSL|TLS|certificate)\b/, [/^database\.ssl\.?mode$/, /\.url$/]],
];

/** The settings among `names` that may have caused a failure with this message. */
export function blamedFields(message: string, names: readonly string[]): string[] {
  const known = matching(names, causes.find(([text]) => text.test(message))?.[1] ?? []);
  if (known.length > 0) return known;
  const words = new Set(message.match(/\w+(\.\w+)+/g));
  return names.filter((name) => words.has(name));
}
