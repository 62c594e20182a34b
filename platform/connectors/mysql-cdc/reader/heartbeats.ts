// Writes the heartbeats of a run that follows the binlog.
import { type ChangeRecords, heartbeatRecord, type RecordQueue } from "../../cdc/index.ts";
import type { LogReader } from "./log-reader.ts";
import type { Sessions } from "./sessions.ts";
import type { MysqlSettings } from "./settings.ts";

/**
 * If the connector's tables do not change and `heartbeat.interval.ms` is not set, a heartbeat is still written this
 * often, so that the stored offset stays recent. The server removes old parts of its binlog. If the stored offset were
 * in such a part, the connector could not continue after a restart.
 */
const idlePositionMs = 300_000;

export interface HeartbeatOptions {
  readonly reader: LogReader;
  readonly records: ChangeRecords;
  readonly queue: RecordQueue;
  readonly sessions: Sessions;
  readonly settings: MysqlSettings;
  readonly nowMs: () => number;
}

/**
 * Returns a function that writes a heartbeat when one is due; call it whenever a part of the binlog is done. Without
 * `heartbeat.interval.ms`, one is due only if the binlog has grown for a while without a record to write.
 */
export function heartbeats(options: HeartbeatOptions): () => Promise<void> | null {
  const { nowMs, queue, reader, records, sessions, settings } = options;
  const wantedMs = settings.get("heartbeat.interval.ms");
  const action = settings.get("heartbeat.action.query") ?? "";
  let lastMs = nowMs();
  let { lastOffset } = reader;
  return () => {
    if (nowMs() - lastMs < (wantedMs || idlePositionMs) || !reader.hasCaughtUp) return null;
    lastMs = nowMs();
    const isIdle = lastOffset === reader.lastOffset && reader.position.hasMoved;
    lastOffset = reader.lastOffset;
    if (wantedMs === 0 && !isIdle) return null;
    const offset = records.place(reader.position.offset(Math.floor(lastMs / 1000)));
    const wait = queue.add([heartbeatRecord(records.names, { partition: records.partition, offset }, lastMs)], 512);
    return action === "" ? wait : sessions.query(action).then(() => {});
  };
}
