// What the scenarios need to know about a connector and its server.
import type { Message } from "@blumfeld/client";
import type { Config } from "@blumfeld/connect";
import type { Change, Row } from "./rows.ts";

/** Where one scenario runs. */
export interface Place {
  /** The name of the connector, and of the table, collection, index or queue that the adapter creates. */
  readonly name: string;
  /** The port on 127.0.0.1 at which the connector reaches its server: that of the scenario's proxy. */
  readonly port: number;
}

interface Adapter<Store> {
  /** The connector's name, as in the table of README.md. */
  readonly connector: string;
  /**
   * The server's own port, or a function that returns it once `create` has started a server for the scenario. Null for
   * files: the scenarios with a faulty network do not apply to them.
   */
  readonly serverPort: number | ((name: string) => number) | null;
  /** Creates an empty store for one scenario. The adapter itself reaches the server without the proxy. */
  create(place: Place): Promise<Store> | Store;
}

export interface SinkAdapter extends Adapter<SinkStore> {
  /**
   * What the server keeps. `table`: the latest row of each key. `log`: every record, some of them twice after a fault.
   * `exact log`: every record once.
   */
  readonly keeps: "table" | "log" | "exact log";
  /** A record that the server or the sink refuses. */
  refusedRecord(id: string): SentRecord;
  /** The key of a row's record. Default: its id. */
  keyOf?(id: string): string;
  /** What the sink needs besides `errors.tolerance=all` to continue after a refused record. */
  readonly tolerantConfig?: Config;
  /** Whether a refused record fails the task unless it is reported, to a dead letter topic or to the log. */
  readonly needsReport?: boolean;
  /** The statement that makes a batch durable, if writing the batch does not. */
  readonly commitStatement?: string;
  /** What marks the request of a write, if the ids of its rows do not pass the proxy. */
  readonly writeMarker?: string;
}

export interface SentRecord {
  readonly key: string | null;
  readonly value: string | null;
}

export interface SinkStore {
  readonly config: Config;
  /** What the server holds now; for a log, in its order. */
  rows(): Promise<readonly Row[]> | readonly Row[];
}

export interface SourceAdapter extends Adapter<SourceStore> {
  /** The change that a record describes. Null for a record that adds nothing, such as the tombstone after a delete. */
  changeOf(message: Message): Change | null;
}

export interface SourceStore {
  readonly config: Config;
  readonly topic: string;
  insert(rows: readonly Row[]): Promise<unknown> | unknown;
  /** Updates or deletes a row. Only change data capture has this. */
  change?(change: Change): Promise<unknown>;
  /** What the server holds now. Without it, the topic is compared with what was inserted. */
  rows?(): Promise<readonly Row[]>;
  /** What else a connector can leave behind or use up, such as replication slots or the files of a folder. */
  traces?(): Promise<unknown> | unknown;
  /** How many messages a queue would still deliver. */
  backlog?(): Promise<number>;
}

/** Where the proxy of the scenario with this name leads. */
export function serverPortOf({ serverPort }: Adapter<unknown>, name: string): number {
  return typeof serverPort === "function" ? serverPort(name) : (serverPort ?? 0);
}

/** The `changeOf` of a source whose values are rows in JSON. */
export function rowIn(message: Message): Row {
  const { id, text } = JSON.parse(message.valueText() ?? "null") as Row;
  return { id, text };
}

/** A record whose row has the text `refused`, which the adapters' tables and collections do not allow. */
export const refusedByText = (id: string): SentRecord => ({ key: id, value: JSON.stringify({ id, text: "refused" }) });
