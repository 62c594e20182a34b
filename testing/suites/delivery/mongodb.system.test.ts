// The delivery scenarios for the three MongoDB connectors, on a replica set with one member.
import { afterAll } from "vitest";
import { startReplicaSet } from "../../commands/compat/connect/mongodb.ts";
import { type Place, refusedByText, type SourceStore } from "./adapter.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { batchSize, type Row } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { describeSource } from "./source-scenarios.ts";

interface StoredRow {
  readonly _id: string;
  readonly text: string;
}

const server = await startReplicaSet(1);
afterAll(() => server[Symbol.asyncDispose]());
const cluster = await ConnectCluster.start();
const serverPort = Number(new URL(server.uri).port);
const database = server.client.db("shop");

/** Without `directConnection`, the driver would learn the member's own address and bypass the proxy. */
const uriOf = ({ port }: Place): string =>
  `mongodb://127.0.0.1:${port}/?directConnection=true&serverSelectionTimeoutMS=5000`;

async function rowsOf(name: string): Promise<Row[]> {
  const documents = await database.collection<StoredRow>(name).find().toArray();
  return documents.map(({ _id, text }) => ({ id: _id, text }));
}

function sourceCollection(name: string): Omit<SourceStore, "config" | "topic"> {
  const collection = database.collection<StoredRow>(name);
  return {
    insert: (rows) => collection.insertMany(rows.map(({ id, text }) => ({ _id: id, text }))),
    change: ({ id, text }) =>
      text === null ? collection.deleteOne({ _id: id }) : collection.updateOne({ _id: id }, { $set: { text } }),
    rows: () => rowsOf(name),
  };
}

describeSource(cluster, {
  connector: "MongodbCdc",
  serverPort,
  create: (place) => ({
    ...sourceCollection(place.name),
    topic: `${place.name}.shop.${place.name}`,
    config: {
      "mongodb.connection.string": uriOf(place),
      "topic.prefix": place.name,
      // The server filters, so the rows of the scenarios beside this one do not pass its proxy.
      "capture.scope": "collection",
      "capture.target": `shop.${place.name}`,
      "max.batch.size": String(batchSize),
      "key.converter": "JsonConverter",
      "key.converter.schemas.enable": "false",
    },
  }),
  changeOf(message) {
    const envelope = JSON.parse(message.valueText() ?? "null") as { readonly after: string | null } | null;
    if (envelope === null) return null;
    const key = JSON.parse(message.keyText() ?? "null") as { readonly id: string };
    const after = JSON.parse(envelope.after ?? "null") as StoredRow | null;
    return { id: JSON.parse(key.id) as string, text: after?.text ?? null };
  },
});

describeSource(cluster, {
  connector: "MongoSource",
  serverPort,
  create: (place) => ({
    ...sourceCollection(place.name),
    topic: `shop.${place.name}`,
    config: {
      "connection.uri": uriOf(place),
      database: "shop",
      collection: place.name,
      "startup.mode": "copy_existing",
      "change.stream.full.document": "updateLookup",
      "poll.max.batch.size": String(batchSize),
      "value.converter": "StringConverter",
    },
  }),
  changeOf(message) {
    const { documentKey, fullDocument } = JSON.parse(message.valueText() ?? "null") as {
      readonly documentKey: Pick<StoredRow, "_id">;
      readonly fullDocument?: StoredRow | null;
    };
    return { id: documentKey._id, text: fullDocument?.text ?? null };
  },
});

const keyOf = (id: string): string => JSON.stringify({ _id: id });

describeSink(cluster, {
  connector: "MongoSink",
  serverPort,
  keeps: "table",
  keyOf,
  refusedRecord: (id) => ({ ...refusedByText(id), key: keyOf(id) }),
  async create(place) {
    await database.createCollection(place.name, { validator: { text: { $ne: "refused" } } });
    return {
      rows: () => rowsOf(place.name),
      config: {
        "connection.uri": uriOf(place),
        database: "shop",
        "document.id.strategy": "com.mongodb.kafka.connect.sink.processor.id.strategy.ProvidedInKeyStrategy",
        "delete.on.null.values": "true",
        "max.batch.size": String(batchSize),
      },
    };
  },
});
