// Recognizes the events that begin, end or partly undo a transaction. The server writes these statements itself, so
// they always have the same form.
import type { EventBody } from "../binlog/events.ts";

export type Boundary =
  | { readonly kind: "begin" | "commit" | "rollback" }
  /** `name`: the savepoint, in a form that is equal for names that the server takes as equal. */
  | { readonly kind: "savepoint" | "rollbackTo"; readonly name: string }
  /** `xid`: the XA transaction, as statements write it: `X'6162',X'',1`. */
  | { readonly kind: "prepare" | "xaCommit" | "xaRollback"; readonly xid: string };

const begin: Boundary = { kind: "begin" };
const commit: Boundary = { kind: "commit" };
const rollback: Boundary = { kind: "rollback" };
/** None of the statements below is longer. */
const statementBytesMax = 1024;

export function boundaryOf(body: EventBody): Boundary | null {
  if (body.kind === "commit")
    return body.preparedXid === undefined ? commit : { kind: "prepare", xid: body.preparedXid };
  // In MariaDB the GTID event begins a transaction. In MySQL the BEGIN after it does.
  if (body.kind === "gtid") return body.isBeginning ? begin : null;
  if (body.kind !== "query" || body.sql.length > statementBytesMax) return null;
  const sql = body.sql.toString("utf8").trim();
  if (/^(BEGIN$|XA\s+(START|BEGIN)\b)/i.test(sql)) return begin;
  if (/^COMMIT\b/i.test(sql)) return commit;
  const [, savepoint, name] =
    /^(?:(SAVEPOINT)|ROLLBACK\s+(?:WORK\s+)?TO(?:\s+SAVEPOINT(?=\s))?)\s*(.+)$/is.exec(sql) ?? [];
  if (name !== undefined) return { kind: savepoint === undefined ? "rollbackTo" : "savepoint", name: comparable(name) };
  if (/^ROLLBACK\b/i.test(sql)) return rollback;
  const [, word, xid] = /^XA\s+(COMMIT|ROLLBACK)\s+(X'\w*',X'\w*',-?\d+)/i.exec(sql) ?? [];
  if (xid === undefined) return null;
  return { kind: word!.toUpperCase() === "COMMIT" ? "xaCommit" : "xaRollback", xid };
}

/** The server compares savepoints without regard to case and accents. How it quotes them depends on the session. */
function comparable(name: string): string {
  const quote = /^[`"]/.exec(name)?.[0];
  const plain = quote === undefined ? name : name.slice(1, -1).replaceAll(quote + quote, quote);
  return plain
    .normalize("NFD")
    .replace(/[\u0300-\u036f]/g, "")
    .toLowerCase();
}
