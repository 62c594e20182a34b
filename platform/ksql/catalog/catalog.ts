// The streams, tables, types and persistent queries of a service. A catalog never changes: a command gives a new one,
// so a script can be tried without any effect.
import { assert } from "@blumfeld/core/base";
import { type Place, refusal } from "../base/errors.ts";
import { quotedName, type SqlType } from "../base/types.ts";
import { type Command, type StoredQuery, sourceOf, typeOfText } from "./command.ts";
import type { Source } from "./source.ts";

/** What a query's plan is made from. It stays as it was when the query was created. */
export interface QueryInputs {
  readonly sources: ReadonlyMap<string, Source>;
  readonly types: ReadonlyMap<string, SqlType>;
}

/** CREATE OR REPLACE makes a new object with the same id. Otherwise a query stays the same object. */
export interface PersistentQuery extends StoredQuery {
  readonly statement: string;
  /** Its sources and its sink, and the named types. */
  readonly inputs: QueryInputs;
}

/** A user sees a query if they see its sources and its sink. */
export const isVisible = ({ inputs }: PersistentQuery, visibleSources: ReadonlySet<string>): boolean =>
  [...inputs.sources.keys()].every((name) => visibleSources.has(name));

/** Returns the stream or table that a query writes to, or null for the query of a SOURCE TABLE. */
export const sinkOf = ({ inputs, sink }: PersistentQuery): Source | null =>
  sink === null ? null : inputs.sources.get(sink)!;

/** The state of a query's rebuild. `server/rebuilds/rebuilds.ts` has the transitions. */
export interface Rebuild {
  readonly replaces: string | null;
  readonly isStaged: boolean;
  /** "building": it catches up beside the old query. "publishing": it has replaced that one, and waits for its copy. */
  readonly phase: "building" | "publishing";
  readonly publisher: string | null;
}

/** A query remembers this many records to skip. It has long passed the older ones. */
const skipsMax = 100;

interface Contents extends QueryInputs {
  /** In the order of their creation. */
  readonly queries: ReadonlyMap<string, PersistentQuery>;
  /** The ids of the paused queries. */
  readonly paused: ReadonlySet<string>;
  /** These two are by the ids of queries. */
  readonly rebuilds: ReadonlyMap<string, Rebuild>;
  readonly skips: ReadonlyMap<string, readonly string[]>;
}

export class Catalog implements Contents {
  static readonly empty = new Catalog({
    sources: new Map(),
    types: new Map(),
    queries: new Map(),
    paused: new Set(),
    rebuilds: new Map(),
    skips: new Map(),
  });

  readonly sources: Contents["sources"];
  readonly types: Contents["types"];
  readonly queries: Contents["queries"];
  readonly paused: Contents["paused"];
  readonly rebuilds: Contents["rebuilds"];
  readonly skips: Contents["skips"];

  constructor(contents: Contents) {
    this.sources = contents.sources;
    this.types = contents.types;
    this.queries = contents.queries;
    this.paused = contents.paused;
    this.rebuilds = contents.rebuilds;
    this.skips = contents.skips;
  }

  /**
   * Returns the catalog after a command, which has been checked already. Each member of a command is optional, and
   * makes one change. A new query gets its own copy of the definitions that it uses (`inputs`), so later commands do
   * not affect it.
   */
  with(command: Command): Catalog {
    const { dropSource, pause = [], query, resume = [], source, statement, terminate = [] } = command;
    const sources = new Map(this.sources);
    const queries = new Map(this.queries);
    const { rebuild, skip } = command;
    const newSource = source && sourceOf(source);
    // In a rebuild, a new query catches up beside the old one from "begin" on, and takes its place at "swap". Until the
    // swap, only the new query has the source's new definition.
    if (newSource !== undefined && rebuild?.kind !== "begin") sources.set(newSource.name, newSource);
    if (rebuild?.kind === "swap") {
      const rebuilt = queries.get(rebuild.id);
      const sink = rebuilt && sinkOf(rebuilt);
      assert(sink, "a swap names a query that has a sink");
      sources.set(sink.name, sink);
    }
    if (dropSource !== undefined) sources.delete(dropSource);
    for (const id of terminate) queries.delete(id);
    if (query !== undefined) {
      const names = query.sink === null ? query.sources : [...query.sources, query.sink];
      const definitionOf = (name: string) => (name === newSource?.name ? newSource : sources.get(name)!);
      const inputs = { sources: new Map(names.map((name) => [name, definitionOf(name)])), types: this.types };
      queries.set(query.id, { ...query, statement, inputs });
    }
    const paused = [...this.paused, ...pause].filter((id) => queries.has(id) && !resume.includes(id));
    // These are, for each query, the failed records that users have named in RESUME … SKIP.
    const skips = new Map([...this.skips].filter(([id]) => queries.has(id)));
    if (skip !== undefined) for (const id of resume) skips.set(id, [...(skips.get(id) ?? []), skip].slice(-skipsMax));
    const rebuilds = new Map([...this.#rebuildsAfter(command)].filter(([id]) => queries.has(id)));
    const types = this.#typesAfter(command);
    return new Catalog({ sources, types, queries, paused: new Set(paused), rebuilds, skips });
  }

  #typesAfter({ dropType, type }: Command): ReadonlyMap<string, SqlType> {
    if (type === undefined && dropType === undefined) return this.types;
    const types = new Map(this.types);
    if (type !== undefined) types.set(type.name, typeOfText(type.type));
    if (dropType !== undefined) types.delete(dropType);
    return types;
  }

  /**
   * Returns the rebuilds in progress after the command. In a rebuild, a new query catches up beside the old one
   * ("begin"), and then takes its place ("swap"). That ends it, unless the query has written to a staging topic
   * (`isStaged`). Then a server copies that into the table's topic ("claim"), and "end" removes the rebuild.
   */
  #rebuildsAfter({ query, rebuild: step }: Command): ReadonlyMap<string, Rebuild> {
    if (step === undefined) return this.rebuilds;
    const rebuilds = new Map(this.rebuilds);
    if (step.kind === "begin") {
      const { isStaged, replaces } = step;
      assert(query !== undefined, "the command that begins a rebuild starts a query");
      return rebuilds.set(query.id, { replaces, isStaged, phase: "building", publisher: null });
    }
    const before = rebuilds.get(step.id)!;
    if (step.kind === "claim") return rebuilds.set(step.id, { ...before, publisher: step.publisher });
    if (step.kind === "swap" && before.isStaged) return rebuilds.set(step.id, { ...before, phase: "publishing" });
    rebuilds.delete(step.id);
    return rebuilds;
  }

  /** The query that is rebuilding a source, in either phase. */
  rebuilderOf(name: string): PersistentQuery | undefined {
    return [...this.rebuilds.keys()].map((id) => this.queries.get(id)!).find(({ sink }) => sink === name);
  }

  /** All queries but those that are still catching up beside the one that they will replace. */
  get #establishedQueries(): PersistentQuery[] {
    return [...this.queries.values()].filter(({ id }) => this.rebuilds.get(id)?.phase !== "building");
  }

  /** The queries that read a source. */
  readersOf(name: string): PersistentQuery[] {
    return [...this.queries.values()].filter(({ sink, sources }) => sink !== null && sources.includes(name));
  }

  /** The queries that write to a source. */
  writersOf(name: string): PersistentQuery[] {
    return this.#establishedQueries.filter(({ sink }) => sink === name);
  }

  /**
   * Returns the query that was created together with a source: that of AS SELECT, or the one that keeps a SOURCE TABLE.
   * A query of INSERT … SELECT does not count.
   */
  definingQueryOf(name: string): PersistentQuery | undefined {
    const isDefining = ({ sink, sources, statement }: PersistentQuery) =>
      (sink ?? sources[0]) === name && !/^INSERT\b/i.test(statement);
    return this.#establishedQueries.find(isDefining);
  }
}

/** Finds a stream or a table. Throws an SqlError if there is none. */
export function sourceNamed({ sources }: QueryInputs, name: string, at: Place | null = null): Source {
  const source = sources.get(name);
  if (source !== undefined) return source;
  // A name that differs only in case is suggested.
  const meant = [...sources.keys()].find((other) => other.toUpperCase() === name.toUpperCase());
  const nextStep =
    meant === undefined
      ? "SHOW STREAMS and SHOW TABLES list them."
      : `Did you mean ${quotedName(meant)}? A name in backquotes keeps its case.`;
  throw refusal(`There is no stream or table ${name}. ${nextStep}`, at);
}
