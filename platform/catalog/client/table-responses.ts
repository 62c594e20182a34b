// Parses the responses about one table. Each has all of the table's snapshots, but only the last few are new. So the
// bytes of the lists that grow are compared with those of the last response, and only what follows them is parsed.
// Decision 0074 gives the reasons.
import { parseExact } from "@blumfeld/core/json";
import { growingLists } from "@blumfeld/iceberg/format";

interface KnownList {
  /** The JSON between the list's brackets. */
  readonly bytes: Buffer;
  readonly entries: readonly unknown[];
}

interface FoundList extends KnownList {
  readonly name: string;
  /** The offset of `bytes` in the response. */
  readonly start: number;
}

const [quote, backslash, comma, openList, closeList, openObject, closeObject] = Buffer.from('"\\,[]{}');

/** The offset of the bracket that closes a list. `from` lies between two of its entries. -1 if there is none. */
function endOfList(body: Buffer, from: number): number {
  let depth = 0;
  let isInString = false;
  for (let at = from; at < body.length; at++) {
    const byte = body[at];
    if (byte === backslash) at++;
    else if (byte === quote) isInString = !isInString;
    else if (isInString) continue;
    else if (byte === closeList && depth === 0) return at;
    else if (byte === openList || byte === openObject) depth++;
    else if (byte === closeList || byte === closeObject) depth--;
  }
  return -1;
}

/** Stands in for a list while the rest is parsed. No valid entry is a string. */
const standInFor = (name: string): string => `the entries of ${name}`;

/**
 * Parses a response without parsing its long lists again. Each list is replaced by a placeholder string, and its
 * already parsed entries are put back into `metadata` afterwards. Returns null, so that the caller parses the whole
 * response, if there are no lists or if one was found somewhere other than in `metadata`.
 */
function parseReusingLists(body: Buffer, lists: readonly FoundList[]): object | null {
  if (lists.length === 0) return null;
  let text = "";
  let from = 0;
  for (const { bytes, name, start } of lists) {
    if (start < from) return null;
    text += body.toString("utf8", from, start) + JSON.stringify(standInFor(name));
    from = start + bytes.length;
  }
  const parsed = parseExact(text + body.toString("utf8", from)) as { readonly metadata?: Record<string, unknown> };
  const metadata = parsed.metadata ?? {};
  for (const { entries, name } of lists) {
    const list = metadata[name];
    if (!Array.isArray(list) || list[0] !== standInFor(name)) return null;
    metadata[name] = entries;
  }
  return parsed;
}

export class TableResponses {
  #known = new Map<string, KnownList>();

  /**
   * Parses a response as `parseExact` does, which keeps every digit of large integers, but reuses the list entries of
   * the last response. Results share these entries, so nobody may change them.
   */
  parse(body: Buffer): unknown {
    const lists = growingLists.flatMap((name) => this.#find(body, name) ?? []);
    lists.sort((one, other) => one.start - other.start);
    const parsed = parseReusingLists(body, lists);
    // The response has none of the lists, or not in the place where a table's metadata has them.
    if (parsed === null) return parseExact(body.toString());
    this.#known = new Map(lists.map((list) => [list.name, list]));
    return parsed;
  }

  /** Finds the list with this name in the body, and parses those of its entries that are new. Null if there is none. */
  #find(body: Buffer, name: string): FoundList | null {
    const opening = `"${name}":[`;
    const openingAt = body.indexOf(opening);
    if (openingAt < 0) return null;
    const start = openingAt + opening.length;
    const known = this.#knownAt(body, start, name);
    const knownEnd = start + (known?.bytes.length ?? 0);
    const end = endOfList(body, knownEnd);
    if (end < 0) return null;
    const bytes = body.subarray(start, end);
    if (known === null) return { name, start, bytes, entries: parseExact(`[${bytes}]`) as unknown[] };
    // The new entries are parsed from a short string of their own, because V8 lets a substring keep its whole source in
    // memory. That text begins with a comma, so a 0 is put before it in place of the known entries, and dropped again.
    const added = (parseExact(`[0${body.toString("utf8", knownEnd, end)}]`) as unknown[]).slice(1);
    return { name, start, bytes, entries: known.entries.concat(added) };
  }

  /** Returns the last response's list of this name, if this body's list at `start` begins with the same entries. */
  #knownAt(body: Buffer, start: number, name: string): KnownList | null {
    const known = this.#known.get(name);
    if (known === undefined || known.entries.length === 0) return null;
    const end = start + known.bytes.length;
    const isBetweenEntries = body[end] === comma || body[end] === closeList;
    return isBetweenEntries && known.bytes.equals(body.subarray(start, end)) ? known : null;
  }
}
