// The Redis sink: a record sets its key, and a tombstone deletes it. Options are those of kafka-connect-redis.

import { defineSink, hostPlace, pluginSetting, type SinkTask, type SinkTaskContext } from "@blumfeld/connect";
import { connectionFailureClass, type FailureClass, withFailureClass } from "@blumfeld/core/base";
import { high, otherOptions, password } from "@blumfeld/core/settings";
import { dialOptions, keepAliveMs } from "@blumfeld/host/transport";
import { bytesOf, refuse } from "../base/records.ts";
import { sameTasks } from "../base/same-tasks.ts";
import { count, flag, text } from "../base/short-settings.ts";
import { tlsFrom } from "../base/tls.ts";

const restarts = "the worker restarts a task that has lost its connection";
const settings = {
  "redis.hosts": text("localhost:6379", "The server, as host:port.", { leadsTo: "address" }),
  "redis.password": pluginSetting(password(null, high), "The password."),
  "redis.database": count(1, 0, "The number of the database."),
  "redis.ssl.enabled": flag(false, "Whether to connect with TLS."),
  "redis.operation.timeout.ms": count(10_000, 100, "The longest wait for a response."),
  "redis.socket.connect.timeout.ms": count(10_000, 1, "The longest wait for a connection."),
  ...otherOptions({
    renamed: {
      "redis.ssl.keystore.path": "redis.ssl.keystore.location",
      "redis.ssl.truststore.path": "redis.ssl.truststore.location",
    },
    readElsewhere: { "redis.ssl.keystore.*": "tlsFrom", "redis.ssl.truststore.*": "tlsFrom" },
    refused: {
      "redis.client.mode": ["use a single server, or a proxy before the cluster", "Standalone"],
      "redis.charset": ["use ByteArrayConverter to keep another encoding", "UTF-8", "UTF8"],
      "redis.ssl.provider": ["remove it: TLS is that of Node.js", "JDK", "OPENSSL"],
    },
    withoutEffect: {
      "redis.auto.reconnect.enabled": restarts,
      "redis.connection.*": restarts,
      "redis.request.queue.size": "one batch is sent at a time",
      "redis.socket.*": "the driver sets the socket's options",
    },
  }),
};

/** Splits `host:port`. The port may be missing, and an IPv6 address loses its brackets. */
function serverOf(address: string): { host: string; port: number } {
  const [, host = "", port = 6379] = /^\[?(.*?)\]?(?::(\d+))?$/s.exec(address.trim()) ?? [];
  return { host, port: Number(port) };
}

export const redisSink = defineSink({
  kind: "sink",
  name: "RedisSink",
  otherNames: ["com.github.jcustenborder.kafka.connect.redis.RedisSinkConnector"],
  version: "1.0.0",
  settings,
  validate: (own) =>
    /^([\w.-]+|\[[\da-f:.]+\])(:\d+)?$/i.test(own.get("redis.hosts"))
      ? []
      : [{ name: "redis.hosts", message: "redis.hosts must name one server, as host:port" }],
  places(config) {
    const { host, port } = serverOf(config["redis.hosts"] ?? "localhost");
    return [hostPlace("redis.hosts", host, port)];
  },
  ignoresRepeats: () => true,
  start: () => sameTasks,
  startTask,
});

/** Connects to Redis. The driver never reconnects: any failure fails the task, and the worker restarts it. */
async function startTask(context: SinkTaskContext<typeof settings>): Promise<SinkTask> {
  const own = context.settings;
  const { default: Redis } = await import("ioredis");
  const server = serverOf(own.get("redis.hosts"));
  const tls = own.get("redis.ssl.enabled") ? tlsFrom(context.config, "redis.") : null;
  const redis = new Redis({
    ...server,
    ...(tls && { tls: dialOptions(server.host, tls) }),
    password: own.get("redis.password") ?? "",
    commandTimeout: own.get("redis.operation.timeout.ms"),
    connectTimeout: own.get("redis.socket.connect.timeout.ms"),
    keepAlive: keepAliveMs,
    lazyConnect: true,
    retryStrategy: () => null,
  });
  // Commands only say that the connection is closed; the event says why.
  let cause: Error | null = null;
  redis.on("error", (error) => {
    cause = error;
  });
  const fail = (error: Error): never => {
    redis.disconnect();
    const reason = cause ?? error;
    throw withFailureClass(new Error(`Redis at ${own.get("redis.hosts")}: ${reason.message}`), classOf(reason));
  };
  await redis.connect().catch(fail);
  await redis.select(own.get("redis.database")).catch(fail);
  return {
    async put(records) {
      const batch = redis.pipeline();
      for (const record of records) {
        const { key, keySchema, value, valueSchema } = record;
        if (key === null) await refuse(context, record, "Redis needs a key; make one with the transform ValueToKey");
        else if (value === null) batch.del(bytesOf(key, keySchema));
        else batch.set(bytesOf(key, keySchema), bytesOf(value, valueSchema));
      }
      const results = await batch.exec().catch(fail);
      for (const [error] of results ?? []) if (error) fail(error);
    },
    stop: () => redis.disconnect(),
  };
}

function classOf({ code, message, name }: NodeJS.ErrnoException): FailureClass {
  if (name !== "ReplyError") return connectionFailureClass(code);
  return /^(LOADING|BUSY|TRYAGAIN|MASTERDOWN|CLUSTERDOWN) /.test(message) ? "unavailable" : "configuration";
}
