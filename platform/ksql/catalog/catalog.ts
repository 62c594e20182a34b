// The streams, tables, types and persistent queries of a service. A catalog never changes: a command gives a new one,
// so a script can be tried without any effect.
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

interface Contents extends QueryInputs {
  /** In the order of their creation. */
  readonly queries: ReadonlyMap<string, PersistentQuery>;
  /** The ids of the paused queries. */
  readonly paused: ReadonlySet<string>;
}

export class Catalog implements Contents {
  static readonly empty = new Catalog({ sources: new Map(), types: new Map(), queries: new Map(), paused: new Set() });

  readonly sources: Contents["sources"];
  readonly types: Contents["types"];
  readonly queries: Contents["queries"];
  readonly paused: Contents["paused"];

  constructor(contents: Contents) {
    this.sources = contents.sources;
    this.types = contents.types;
    this.queries = contents.queries;
    this.paused = contents.paused;
  }

  with(command: Command): Catalog {
    const { dropSource, dropType, pause = [], query, resume = [], source, statement, terminate = [], type } = command;
    const [sources, queries] = [new Map(this.sources), new Map(this.queries)];
    const types = type === undefined && dropType === undefined ? null : new Map(this.types);
    if (source !== undefined) sources.set(source.name, sourceOf(source));
    if (dropSource !== undefined) sources.delete(dropSource);
    if (type !== undefined) types!.set(type.name, typeOfText(type.type));
    if (dropType !== undefined) types!.delete(dropType);
    for (const id of terminate) queries.delete(id);
    if (query !== undefined) {
      const names = query.sink === null ? query.sources : [...query.sources, query.sink];
      const inputs = { sources: new Map(names.map((name) => [name, sources.get(name)!])), types: this.types };
      queries.set(query.id, { ...query, statement, inputs });
    }
    const paused = [...this.paused, ...pause].filter((id) => queries.has(id) && !resume.includes(id));
    return new Catalog({ sources, types: types ?? this.types, queries, paused: new Set(paused) });
  }

  /** The queries that read a source. */
  readersOf(name: string): PersistentQuery[] {
    return [...this.queries.values()].filter(({ sink, sources }) => sink !== null && sources.includes(name));
  }

  /** The queries that write to a source. */
  writersOf(name: string): PersistentQuery[] {
    return [...this.queries.values()].filter(({ sink }) => sink === name);
  }

  /** The query that has come with a source: that of AS SELECT, or the one that keeps a SOURCE TABLE. */
  makerOf(name: string): PersistentQuery | undefined {
    const isMaker = ({ sink, sources, statement }: PersistentQuery) =>
      (sink ?? sources[0]) === name && !/^INSERT\b/i.test(statement);
    return [...this.queries.values()].find(isMaker);
  }
}

/** Finds a stream or a table. Throws an SqlError if there is none. */
export function sourceNamed({ sources }: QueryInputs, name: string, at: Place | null = null): Source {
  const source = sources.get(name);
  if (source !== undefined) return source;
  const meant = [...sources.keys()].find((other) => other.toUpperCase() === name.toUpperCase());
  const nextStep =
    meant === undefined
      ? "SHOW STREAMS and SHOW TABLES list them."
      : `Did you mean ${quotedName(meant)}? A name in backquotes keeps its case.`;
  throw refusal(`There is no stream or table ${name}. ${nextStep}`, at);
}
