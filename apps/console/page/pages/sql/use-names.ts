// The names that the editor completes. Flink SQL's columns are fetched table by table, when they are first needed.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { SqlDialect, SqlNames } from "../../../contract/index.ts";
import { type Answer, useAnswer } from "../../lib/answer.ts";
import { failureOf, get } from "../../lib/api.ts";
import { namedSources, piecesOf } from "./editor-text.ts";

export interface Names extends Answer<SqlNames> {
  /** Fetches the columns of a source, unless they are known. */
  describe(name: string): void;
  /** Why a source has no columns; undefined while they are on their way. */
  whyNoColumns(name: string): string | undefined;
}

/** The columns of at most this many tables of one text are fetched. */
const namedMax = 20;

export function useNames(dialect: SqlDialect, text: string): Names {
  const listed = useAnswer("api/sql-names", { dialect });
  const [described, setDescribed] = useState<ReadonlyMap<string, readonly string[] | string>>(new Map());
  const asked = useMemo(() => new Set<string>(), [listed.value]);
  // One request at a time, since a session may have only a few in flight.
  const queue = useRef(Promise.resolve());
  const describe = (table: string): void => {
    if (dialect !== "flink" || asked.has(table)) return;
    asked.add(table);
    queue.current = queue.current.then(async () => {
      const columns = await get("api/sql-names", { dialect, table }).then(
        ({ sources }) => sources[0]?.columns ?? "The table is gone.",
        (error: unknown) => failureOf(error).message,
      );
      setDescribed((old) => new Map(old).set(table, columns));
    });
  };
  useEffect(() => {
    const named = namedSources(piecesOf(text, new Set()), listed.value?.sources ?? []);
    for (const { name } of named.slice(0, namedMax)) describe(name);
  }, [text, listed.value]);
  const value = useMemo(() => {
    const sources = listed.value?.sources.map((source) => {
      const columns = described.get(source.name);
      return typeof columns === "object" ? { ...source, columns } : source;
    });
    return listed.value && { ...listed.value, sources: sources! };
  }, [listed.value, described]);
  const whyNoColumns = (name: string): string | undefined => {
    const known = dialect === "flink" ? described.get(name) : [];
    return typeof known === "object" ? "It has no columns." : known;
  };
  return { ...listed, value, describe, whyNoColumns };
}
