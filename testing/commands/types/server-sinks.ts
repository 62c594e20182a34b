// The sinks of the check whose servers come from conda-forge: MongoDB, Redis and RabbitMQ.
import { mongoSink, rabbitmqSink, rabbitmqSource, redisSink } from "@blumfeld/connectors";
import { Binary } from "mongodb";
import { startSource } from "../../support/connect/connector-lab.ts";
import { startReplicaSet } from "../compat/connect/mongodb.ts";
import { startRabbitmq, startRedis } from "../compat/connect/queue-servers.ts";
import { transformed } from "./conversion.ts";
import type { FileReader } from "./file-reader.ts";
import { type Found, type FoundFields, Numeral } from "./meaning.ts";
import { type Delivery, type Sink, write } from "./sinks.ts";

type ServerSink = Sink & AsyncDisposable;

const keyed = ({ form, records }: Delivery) =>
  form === "rows" ? transformed(records, "ValueToKey", { fields: "id" }) : records;

function foundOf(value: unknown): Found {
  if (typeof value !== "object" || value === null) return value as Found;
  if (value instanceof Date) return new Numeral(String(value.getTime()), 1_000_000n);
  if (value instanceof Binary) return Buffer.from(value.value());
  if ("_bsontype" in value) return new Numeral(String(value));
  if (Array.isArray(value)) return value.map(foundOf);
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, foundOf(each)]));
}

export async function startMongodbSink(): Promise<ServerSink> {
  const set = await startReplicaSet(1);
  const copy = set.client.db("types").collection("copy");
  const classes = "com.mongodb.kafka.connect.sink";
  return {
    name: "MongoDB",
    takes: () => true,
    async deliver(delivery) {
      await copy.deleteMany();
      const config = {
        "connection.uri": set.uri,
        database: "types",
        collection: "copy",
        "document.id.strategy": `${classes}.processor.id.strategy.FullKeyStrategy`,
        "delete.on.null.values": "true",
        "change.data.capture.handler": delivery.form === "changes" ? `${classes}.cdc.debezium.rdbms.RdbmsHandler` : "",
      };
      await write(mongoSink, config, keyed(delivery));
      const documents = await copy.find({}, { promoteValues: false }).toArray();
      return documents.map(({ _id, ...fields }) => foundOf({ ..._id, ...fields }) as FoundFields);
    },
    [Symbol.asyncDispose]: set[Symbol.asyncDispose],
  };
}

export async function startRedisSink(files: FileReader): Promise<ServerSink> {
  const redis = await startRedis(files.folder);
  return {
    name: "Redis",
    takes: () => true,
    async deliver(delivery) {
      await redis.ask("flushdb");
      await write(redisSink, { "redis.hosts": `127.0.0.1:${redis.port}` }, keyed(delivery));
      return files.read(
        "json",
        await redis.ask("eval", "return redis.call('mget', unpack(redis.call('keys', '*')))", "0"),
      );
    },
    [Symbol.asyncDispose]: redis.kill,
  };
}

/** The RabbitMQ source brings the messages back. */
export async function startRabbitmqSink(files: FileReader): Promise<ServerSink> {
  const rabbit = await startRabbitmq(files.folder);
  const server = { "rabbitmq.host": "127.0.0.1", "rabbitmq.port": rabbit.port };
  return {
    name: "RabbitMQ",
    isLog: true,
    takes: () => true,
    async deliver({ records }) {
      await using source = await startSource(rabbitmqSource, {
        ...server,
        "kafka.topic": "t",
        "rabbitmq.queue": "rows",
        "backoff.time.ms": "5",
      });
      await write(rabbitmqSink, { ...server, "rabbitmq.exchange": "", "rabbitmq.routing.key": "rows" }, records);
      const back = await source.read(records.length, 2000);
      for (const record of back) source.task.committed!(record, null);
      return files.read(
        "json",
        back
          .map(({ value }) => `${value}`)
          .filter(Boolean)
          .join("\n"),
      );
    },
    [Symbol.asyncDispose]: rabbit[Symbol.asyncDispose],
  };
}
