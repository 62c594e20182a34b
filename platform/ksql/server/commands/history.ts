// What the records of a command topic add up to. Each record names the command after which it was checked, and counts
// only if that is still the last one. So all servers agree on the winner of a race, without a lock.
import type { Properties } from "../../base/query-settings.ts";
import { Catalog } from "../../catalog/catalog.ts";
import type { Command } from "../../catalog/command.ts";

/** The highest version that this server reads. */
const commandVersion = 2;

/**
 * Returns the lowest version that can express the command. A server of an older release thus stops at a command that it
 * would misread, and continues with all others.
 */
export const versionOf = (command: Command | null): number => (command?.rebuild === undefined ? 1 : 2);

/** The value of a record. */
export interface StoredCommand {
  readonly version: number;
  /** The offset of the last record that counted when this one was made, or -1. */
  readonly after: number;
  /** ksqlDB's id of the command, such as stream/`ORDERS`/create. */
  readonly id: string;
  /** Null: the record only keeps a write with an unknown outcome from counting later. */
  readonly command: Command | null;
  /** Random, so that a server recognizes its own record. */
  readonly token: string;
  /** Set in a record that has no effect, and holds the history so far. */
  readonly snapshot?: string;
}

export interface CommandStatus {
  readonly statement: string;
  readonly queryId: string | null;
  /** The topics of the sources that the statement is about. */
  readonly topics: readonly string[];
}

/** A server that went on after such a record would have another catalog than the others. */
export class UnreadableHistory extends Error {}

export class History {
  catalog = Catalog.empty;
  /** The offset of the last record that counts. */
  last = -1;
  /** What ALTER SYSTEM has set. */
  system: Properties = {};
  /** The offset of the last command that has ended the service. */
  endedAt = -1;
  readonly statuses = new Map<string, CommandStatus>();
  /** For each query, the offset of the command that has created it. */
  readonly createdAt = new Map<string, number>();
  /** The ids of the queries that were terminated. */
  readonly terminated = new Set<string>();
  readonly sourceOwners = new Map<string, string | null>();
  readonly typeOwners = new Map<string, string | null>();
  /** The highest number in the id of any query. */
  highestNumber = -1;

  /**
   * The number for the id of the next query, such as the 7 of `CTAS_TOTALS_7`. It follows the offset of the last
   * command, unless a query that was imported from ksqlDB has a higher number.
   */
  get queryNumber(): number {
    return Math.max(this.last, this.highestNumber) + 1;
  }

  /**
   * Applies the record at this offset, unless another record has taken effect since it was checked. Returns whether it
   * was applied. Throws UnreadableHistory.
   */
  add(offset: number, { after, command, id, version }: StoredCommand): boolean {
    if (version > commandVersion)
      throw new UnreadableHistory(
        `the command at offset ${offset} has version ${version}, and this server reads up to ${commandVersion}; upgrade it`,
      );
    if (after > this.last)
      throw new UnreadableHistory(`the command at offset ${after} is missing; restore the topic from a copy`);
    if (after < this.last) return false;
    if (command !== null) this.#apply(offset, id, command);
    this.last = offset;
    return true;
  }

  /** Applies a command to the catalog, and notes the owners, query ids and status that the catalog does not keep. */
  #apply(offset: number, id: string, command: Command): void {
    const { query, source, statement, terminate = [], type, user = null } = command;
    const before = this.catalog;
    this.catalog = before.with(command);
    if (source !== undefined && !before.sources.has(source.name)) this.sourceOwners.set(source.name, user);
    if (type !== undefined) this.typeOwners.set(type.name, user);
    for (const ended of terminate) {
      this.terminated.add(ended);
      this.createdAt.delete(ended);
    }
    if (query !== undefined && !this.createdAt.has(query.id)) {
      this.createdAt.set(query.id, offset);
      this.terminated.delete(query.id);
      this.highestNumber = Math.max(this.highestNumber, numberInQueryId(query.id));
    }
    this.system = { ...this.system, ...command.system };
    if (command.endsService === true) this.endedAt = offset;
    const topics = affectedTopics(command, before, this.catalog);
    this.statuses.set(id, { statement, queryId: query?.id ?? null, topics });
  }
}

/** Returns the number at the end of a generated id such as `CTAS_TOTALS_7`, or -1 for an id that a user has chosen. */
const numberInQueryId = (id: string): number =>
  Number(/^(?:C[ST]AS|CST|INSERTQUERY)_(?:.*_)?(\d{1,15})$/.exec(id)?.[1] ?? -1);

/** Returns the topics of the sources and queries that a command is about. They decide who may see its status. */
function affectedTopics(command: Command, before: Catalog, after: Catalog): string[] {
  const { dropSource, pause = [], query, rebuild, resume = [], source, terminate = [] } = command;
  const rebuiltIds = rebuild === undefined || rebuild.kind === "begin" ? [] : [rebuild.id];
  const changedQueries = [...terminate, ...pause, ...resume, ...rebuiltIds].map((id) => before.queries.get(id));
  const startedQuery = query && after.queries.get(query.id);
  const querySources = [...changedQueries, startedQuery].flatMap((each) => [...(each?.inputs.sources.values() ?? [])]);
  const droppedSource = before.sources.get(dropSource ?? "");
  return [source, droppedSource, ...querySources].flatMap((each) => each?.topic ?? []);
}

/**
 * Parses the value of a record. Returns null for a record of another program, which every server skips. A record of a
 * higher version is returned whatever its form, so that `History.add` stops at it.
 */
export function storedCommandIn(text: string | null): StoredCommand | null {
  let stored: Partial<StoredCommand> | null;
  try {
    stored = JSON.parse(text ?? "null") as Partial<StoredCommand> | null;
  } catch {
    return null;
  }
  if (typeof stored?.version !== "number") return null;
  const isWhole = Number.isSafeInteger(stored.after) && typeof stored.command === "object";
  return isWhole || stored.version > commandVersion ? (stored as StoredCommand) : null;
}
