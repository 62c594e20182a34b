// Topic names and topic filters: what is valid, and which filter matches which name. Names are compared as they are: `/a`, `a` and `a/` are three names.
/** The most levels that a topic name or a filter may have. More are refused, because it could take long to match a filter with thousands of wildcards. */
export const levelsMax = 128;

/** Says what is wrong with a topic name. Null if nothing is. */
export function nameProblem(name: string): string | null {
  if (name === "") return "a topic name is empty";
  if (name.includes("+") || name.includes("#")) return "a topic name contains a wildcard";
  return levelCount(name) > levelsMax ? `a topic name has more than ${levelsMax} levels` : null;
}

export function levelCount(name: string): number {
  let count = 1;
  for (let at = name.indexOf("/"); at >= 0; at = name.indexOf("/", at + 1)) count++;
  return count;
}

export interface ParsedFilter {
  /** The name of the shared subscription; null for an ordinary one. */
  readonly share: string | null;
  /** The filter without `$share/NAME/`. */
  readonly filter: string;
}

/** Splits a topic filter into the name of its shared subscription and the filter itself. Null if it is not valid. */
export function parseFilter(text: string): ParsedFilter | null {
  let share: string | null = null;
  let filter = text;
  if (text.startsWith("$share/")) {
    const end = text.indexOf("/", 7);
    if (end < 0) return null;
    share = text.slice(7, end);
    filter = text.slice(end + 1);
    if (share === "" || share.includes("+") || share.includes("#")) return null;
  }
  if (filter === "" || levelCount(filter) > levelsMax) return null;
  const levels = filter.split("/");
  for (let index = 0; index < levels.length; index++) {
    const level = levels[index]!;
    if (level === "#" && index !== levels.length - 1) return null;
    if (level.length > 1 && (level.includes("+") || level.includes("#"))) return null;
  }
  return { share, filter };
}

export function hasWildcard(filter: string): boolean {
  return filter.includes("+") || filter.includes("#");
}

/** Whether a valid filter matches a name. A wildcard at the beginning does not match names that begin with `$`. */
export function matches(filter: string, name: string): boolean {
  if (!hasWildcard(filter)) return filter === name;
  if (name.startsWith("$") && (filter.startsWith("+") || filter.startsWith("#"))) return false;
  let atFilter = 0;
  let atName = 0;
  for (;;) {
    const filterEnd = endOfLevel(filter, atFilter);
    if (filter[atFilter] === "#") return true;
    const nameEnd = endOfLevel(name, atName);
    const isAny = filterEnd - atFilter === 1 && filter[atFilter] === "+";
    if (!isAny && filter.slice(atFilter, filterEnd) !== name.slice(atName, nameEnd)) return false;
    const isFilterOver = filterEnd === filter.length;
    if (nameEnd === name.length) return isFilterOver || filter.slice(filterEnd) === "/#";
    if (isFilterOver) return false;
    atFilter = filterEnd + 1;
    atName = nameEnd + 1;
  }
}

function endOfLevel(text: string, from: number): number {
  const end = text.indexOf("/", from);
  return end < 0 ? text.length : end;
}
