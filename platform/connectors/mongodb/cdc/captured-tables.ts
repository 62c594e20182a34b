// Reads the captured collections for `blum verify`. Each field at the top of their documents counts as a column.
//
// `blum verify` compares a table with its copies in sinks. It compares *cells*, which are canonical strings for values.
import type { CapturedTables, Cell, RowsRequest, SourceTable } from "@blumfeld/connect";
import { BSONType, type Collection, type MongoClient, type Timestamp } from "mongodb";
import { TopicNames } from "../../cdc/records/names.ts";
import { type TableId, tableText } from "../../cdc/table.ts";
import { isReadAgain } from "../../compare/columns.ts";
import { RawBson } from "../base/raw-document.ts";
import { excludedPaths } from "./excluded-fields.ts";
import { fieldCellOf, fieldColumn } from "./field-cells.ts";
import { nameFilter } from "./reader.ts";
import { clientOf } from "./task.ts";

type Context = Parameters<typeof clientOf>[0];

/** No table of the lake or of a database has more columns. */
const fieldsMax = 2000;
const batchDocumentsMax = 2000;
/** A change stream has only what a majority of the replica set has. */
const majorityRead = { readConcern: { level: "majority" }, readPreference: "primary" } as const;

/** Connects to MongoDB and lists the captured collections. The caller has to close the result. */
export async function capturedTables(context: Context): Promise<CapturedTables> {
  const client = clientOf(context);
  try {
    const names = new TopicNames(context.config, "mongodb");
    return {
      tables: (await capturedIds(client, context)).map((id) => ({
        name: tableText(id),
        topic: names.ofTable(id),
        origin: { name: names.prefix, db: id.namespace, collection: id.name },
        open: () => openCollection(client, context, id),
      })),
      close: () => client.close(),
    };
  } catch (error) {
    await client.close();
    throw error;
  }
}

/** Lists the collections that the connector's settings choose. Views and the server's own collections never count. */
async function capturedIds(client: MongoClient, { settings }: Context): Promise<TableId[]> {
  const [targetDatabase = "", ...targetCollectionParts] = settings.get("capture.target").split(".");
  const isDatabaseChosen = nameFilter(settings.get("database.include.list"), settings.get("database.exclude.list"));
  const isCollectionChosen = nameFilter(
    settings.get("collection.include.list"),
    settings.get("collection.exclude.list"),
  );
  const databases = targetDatabase
    ? [{ name: targetDatabase }]
    : (await client.db().admin().listDatabases({ nameOnly: true })).databases;
  const options = { nameOnly: true, authorizedCollections: true, readPreference: "primary" } as const;
  const ids: TableId[] = [];
  for (const { name: namespace } of databases) {
    if (/^(admin|config|local)$/.test(namespace) || !isDatabaseChosen(namespace)) continue;
    const collections = await client.db(namespace).listCollections({}, options).toArray();
    for (const { name, type = "collection" } of collections) {
      if (type !== "collection" || name.startsWith("system.")) continue;
      const isInScope = targetCollectionParts.length === 0 || name === targetCollectionParts.join(".");
      if (isInScope && isCollectionChosen(`${namespace}.${name}`)) ids.push({ namespace, name });
    }
  }
  return ids;
}

/**
 * Returns the BSON types that each top-level field has, for which the server reads the whole collection. A field that
 * is null wherever it occurs is omitted.
 */
async function fieldTypes(collection: Collection): Promise<Map<string, readonly string[]>> {
  const pipeline = [
    { $project: { field: { $objectToArray: "$$ROOT" } } },
    { $unwind: "$field" },
    { $project: { name: "$field.k", type: { $type: "$field.v" } } },
    { $match: { type: { $ne: "null" } } },
    { $group: { _id: "$name", types: { $addToSet: "$type" } } },
    { $limit: fieldsMax + 1 },
    { $sort: { _id: 1 } },
  ];
  // The collection's own collation may take names that differ in case for the same.
  const options = { ...majorityRead, collation: { locale: "simple" } };
  const found = await collection.aggregate<{ _id: string; types: string[] }>(pipeline, options).toArray();
  if (found.length > fieldsMax)
    throw new Error(
      `The documents of ${collection.namespace} have more than ${fieldsMax} fields, so no table holds them.`,
    );
  // `_id` is the key, so it comes first and is there even if the collection is empty.
  return new Map([["_id", []], ...found.map(({ _id, types }) => [_id, types] as const)]);
}

/** Presents a collection as a table with the key `_id`. Fields that `field.exclude.list` touches are skipped. */
async function openCollection(client: MongoClient, { settings }: Context, id: TableId): Promise<SourceTable> {
  const collection = client.db(id.namespace).collection(id.name);
  const types = await fieldTypes(collection);
  const skipped = new Map<string, string>();
  const excluded = excludedPaths(settings.get("field.exclude.list"), { db: id.namespace, coll: id.name });
  for (const [name, ...below] of excluded)
    if (name !== undefined && types.has(name))
      skipped.set(name, `the source connector's settings exclude ${below.length === 0 ? "it" : "a part of it"}`);
  return {
    columns: [...types].filter(([name]) => !skipped.has(name)).map(([name, typeNames]) => fieldColumn(name, typeNames)),
    columnOf: (field) => fieldColumn(field, []),
    key: ["_id"],
    skipped,
    rowsEstimate: (await collection.estimatedDocumentCount()) || null,
    read: (request) => read(collection, types, skipped, request),
    isReadAgain: (offset) => isReadAgain(id, offset),
    // Notes the server's present time. Returns a function that takes a connector's offset, and tells whether the
    // connector has read all changes up to that time. An offset has its time as `sec` and `ord`, and has `initsync`
    // during the snapshot.
    async mark() {
      const end: Timestamp = (await client.db("admin").command({ ping: 1 })).operationTime;
      // The changes of a transaction share their time, so only a later one shows that all are read. An idle server
      // writes to its oplog every ten seconds.
      return ({ initsync, ord, sec }) =>
        !initsync && (Number(sec) > end.t || (Number(sec) === end.t && Number(ord) > end.i));
    },
  };
}

/**
 * Gives each document to `onRow`, as a function that returns the cell for a column's index. A field that turns out not
 * to be comparable is added to `skipped`, with the reason. `known` has the fields that the collection had when it was
 * opened.
 */
async function read(
  collection: Collection,
  known: ReadonlyMap<string, unknown>,
  skipped: Map<string, string>,
  { columns, onRow, signal }: RowsRequest,
): Promise<void> {
  const skip = (name: string, reason: string): void => {
    if (!skipped.has(name) && skipped.size < fieldsMax) skipped.set(name, reason);
  };
  const columnIndexes = new Map(columns.map(({ name }, at) => [name, at]));
  const cellsOf = columns.map((column) => fieldCellOf(column, (reason) => skip(column.name, reason)));
  // The fields of the present document, by the indexes of their columns.
  const values: (RawBson | null)[] = columns.map(() => null);
  const cell = (at: number): Cell => (values[at] ? cellsOf[at]!(values[at]) : null);
  const takeField = (value: RawBson, name: string): void => {
    const at = columnIndexes.get(name);
    if (at !== undefined) values[at] = value;
    else if (value.type !== BSONType.null && !known.has(name)) skip(name, "it has appeared during the comparison");
  };
  for await (const bytes of collection.find({}, { ...majorityRead, raw: true, batchSize: batchDocumentsMax })) {
    signal.throwIfAborted();
    values.fill(null);
    new RawBson(bytes as unknown as Buffer).map(takeField);
    onRow(cell);
  }
}
