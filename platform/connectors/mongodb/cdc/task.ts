// Starts the task of Debezium's MongoDB connector.

import type { Position, SourceTask, SourceTaskContext } from "@blumfeld/connect";
import { assert } from "@blumfeld/core/base";
import { outgoingOptions } from "@blumfeld/host/transport";
import { MongoClient } from "mongodb";
import { startChangeTask } from "../../cdc/task/change-task.ts";
import { isEarlierToken } from "../base/history-check.ts";
import { batchesPerMark } from "../base/oplog-marks.ts";
import { uriParts } from "../base/settings.ts";
import { MongodbReader } from "./reader.ts";
import { DocumentRecords, tokenOf } from "./records.ts";
import { type cdcSettings, cdcUri } from "./settings.ts";

type Context = SourceTaskContext<typeof cdcSettings>;

/**
 * Returns a client that is not connected yet. An option in the connection string wins over the setting for the same
 * thing, but `mongodb.ssl.enabled=true` always turns TLS on.
 */
export function clientOf({ config, settings }: Pick<Context, "config" | "settings">): MongoClient {
  const [, uri] = cdcUri(config);
  const username = settings.get("mongodb.user");
  const defaults = {
    ...outgoingOptions,
    connectTimeoutMS: settings.get("mongodb.connect.timeout.ms"),
    socketTimeoutMS: settings.get("mongodb.socket.timeout.ms"),
    serverSelectionTimeoutMS: settings.get("mongodb.server.selection.timeout.ms"),
    heartbeatFrequencyMS: settings.get("mongodb.heartbeat.frequency.ms"),
    ...(username
      ? {
          auth: { username, password: config["mongodb.password"] ?? "" },
          authSource: settings.get("mongodb.authsource"),
        }
      : {}),
    ...(settings.get("mongodb.ssl.invalid.hostname.allowed") ? { tlsAllowInvalidHostnames: true } : {}),
  };
  const parts = uriParts(uri);
  assert(parts !== null, "an invalid connection string has passed validation");
  const options = Object.fromEntries(Object.entries(defaults).filter(([name]) => !parts.options.has(name)));
  return new MongoClient(uri, settings.get("mongodb.ssl.enabled") ? { ...options, tls: true } : options);
}

/** Starts the task at the connector's stored offset, or without a position if there is none. */
export async function startCdcTask(context: Context): Promise<SourceTask> {
  const records = new DocumentRecords(context);
  const [from = null] = await context.offsets([records.partition]);
  const reader = new MongodbReader(context, records, () => clientOf(context));
  const pollIntervalMs = batchesPerMark * (context.settings.get("cursor.max.await.time.ms") ?? 0);
  const isBefore = (offset: Position, sent: Position): boolean => isEarlierToken(tokenOf(offset), tokenOf(sent));
  return startChangeTask({ ...context, from, reader, pollIntervalMs, isBefore });
}
