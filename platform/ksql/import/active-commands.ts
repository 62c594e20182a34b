// Finds the commands that still matter: those of the streams, tables, types and queries that were not dropped or ended.
import { ImportFailure, isCreation, type OldCommand } from "./old-commands.ts";

export interface ActiveCommand extends OldCommand {
  /** Whether the command has started a query that was terminated or replaced since. `query` is null then. */
  readonly hadQuery: boolean;
}

export interface ActiveCommands {
  readonly commands: readonly ActiveCommand[];
  readonly paused: ReadonlySet<string>;
  /** The ALTER SYSTEM statements. */
  readonly systemChanges: readonly string[];
}

const uses = ({ query }: OldCommand, name: string): boolean =>
  query?.sink === name || query?.sources.includes(name) === true;

/** What exists in ksqlDB after a series of its commands, each with the commands that have made it. */
class Replay {
  /** For each source, the commands since it was created. */
  readonly sources = new Map<string, OldCommand[]>();
  readonly types = new Map<string, OldCommand>();
  readonly droppedTypes: { readonly name: string; readonly made: OldCommand; readonly dropped: OldCommand }[] = [];
  readonly queries = new Map<string, OldCommand>();
  readonly paused = new Set<string>();
  readonly systemChanges: string[] = [];

  /**
   * Replays one command of ksqlDB. `ddl` is its change to a stream, a table or a type, and `query` is the query that it
   * starts. A command with neither is a statement such as TERMINATE.
   */
  apply(command: OldCommand): void {
    const { ddl, query, statement } = command;
    if (isCreation(ddl)) {
      if (this.sources.has(ddl.sourceName) && ddl.orReplace !== true) return;
      this.sources.set(ddl.sourceName, [...(this.sources.get(ddl.sourceName) ?? []), command]);
    } else if (ddl?.["@type"] === "alterSourceV1") this.sources.get(ddl.sourceName)?.push(command);
    else if (ddl?.["@type"] === "dropSourceV1") this.drop(ddl.sourceName);
    else if (ddl !== null && "typeName" in ddl) this.#changeType(ddl.typeName.toUpperCase(), command);
    else if (query === null) this.#applyControlStatement(statement);
    if (query !== null) this.queries.set(query.queryId, command);
  }

  drop(name: string): void {
    this.sources.delete(name);
    for (const [id, command] of this.queries) if (uses(command, name)) this.end(id);
  }

  end(id: string): void {
    this.queries.delete(id);
    this.paused.delete(id);
  }

  /**
   * Replays CREATE TYPE, of which the first counts, or DROP TYPE. A dropped type is remembered with both commands,
   * because a statement between them may need it.
   */
  #changeType(name: string, command: OldCommand): void {
    const made = this.types.get(name);
    if (command.ddl!["@type"] === "registerTypeV1") this.types.set(name, made ?? command);
    else if (made !== undefined) {
      this.types.delete(name);
      this.droppedTypes.push({ name, made, dropped: command });
    }
  }

  /** Applies TERMINATE, PAUSE, RESUME or ALTER SYSTEM. These commands have no plan, so their text is read. */
  #applyControlStatement(statement: string): void {
    const [, verb = "", target = ""] = /^\s*(\w+)\s+[`"]?([^\s;`"]+)/.exec(statement.toUpperCase()) ?? [];
    if (verb === "ALTER") this.systemChanges.push(statement);
    if (verb === "TERMINATE" && target === "CLUSTER") throw new ImportFailure("this ksqlDB cluster was terminated");
    for (const [id, { query }] of this.queries) {
      if (target !== "ALL" && id.toUpperCase() !== target) continue;
      // Only DROP ends the query of a SOURCE TABLE.
      if (verb === "TERMINATE" && query!.sink) this.end(id);
      else if (verb === "PAUSE") this.paused.add(id);
      else if (verb === "RESUME") this.paused.delete(id);
    }
  }
}

/**
 * Replays ksqlDB's commands, and returns those that are needed to create what still exists. `skipped` names queries,
 * and sources that are omitted together with the queries that use them. A command whose query has ended, but whose
 * stream or table remains, is returned without its query and with `hadQuery`.
 */
export function activeCommandsOf(all: readonly OldCommand[], skipped: readonly string[] = []): ActiveCommands {
  const replay = new Replay();
  for (const command of all) replay.apply(command);
  const { droppedTypes, paused, queries, sources, systemChanges, types } = replay;
  const unknown = skipped.find((name) => !sources.has(name) && !queries.has(name));
  if (unknown !== undefined)
    throw new ImportFailure(`there is no stream, table or query ${unknown} to skip`, "the case of a name matters here");
  for (const name of skipped) {
    if (queries.has(name)) replay.end(name);
    else replay.drop(name);
  }
  const running = new Set(queries.values());
  const kept = new Set([...running, ...types.values()]);
  const keptBetween = (first: OldCommand, last: OldCommand) =>
    [...kept].filter(({ offset }) => offset > first.offset && offset < last.offset);
  // A source's `versions` are its CREATE, CREATE OR REPLACE and ALTER commands. One that a later CREATE OR REPLACE has
  // superseded is kept only if a query was created in between, because a query keeps the columns that it then saw.
  for (const [name, versions] of sources)
    for (const [index, version] of versions.entries()) {
      const next = versions[index + 1];
      const isReplaced = next !== undefined && isCreation(next.ddl) && isCreation(version.ddl);
      if (!isReplaced || keptBetween(version, next).some((each) => uses(each, name))) kept.add(version);
      // An ALTER only adds columns, so it needs the version before it.
      if (!isCreation(version.ddl)) kept.add(versions[index - 1]!);
    }
  // A dropped type is created and dropped again if a statement in between may use it.
  for (const { dropped, made, name } of droppedTypes.toReversed())
    if (keptBetween(made, dropped).some(({ statement }) => statement.toUpperCase().includes(name)))
      kept.add(made).add(dropped);
  const commands = all
    .filter((command) => kept.has(command))
    .map((command) => {
      const hadQuery = command.query !== null && !running.has(command);
      return { ...command, query: hadQuery ? null : command.query, hadQuery };
    });
  return { commands, paused, systemChanges };
}
