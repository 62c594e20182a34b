// Writes the heartbeats of a run that follows the binlog, and keeps its offset up to date while no table changes.
import { type ChangeRecords, heartbeatRecord, positionRecord, type RecordQueue } from "../../cdc/index.ts";
import type { LogReader } from "./log-reader.ts";
import type { Sessions } from "./sessions.ts";
import type { MysqlSettings } from "./settings.ts";

/** If only other tables change and `heartbeat.interval.ms` is not set, a heartbeat is still written this often. */
const idleHeartbeatMs = 300_000;
const idlePositionMs = 5000;

export interface PositionOptions {
  readonly reader: Pick<LogReader, "hasCaughtUp" | "lastOffset" | "position">;
  readonly records: ChangeRecords;
  readonly queue: RecordQueue;
  readonly nowMs: () => number;
}

export interface HeartbeatOptions extends PositionOptions {
  readonly sessions: Sessions;
  readonly settings: MysqlSettings;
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
    if (nowMs() - lastMs < (wantedMs || idleHeartbeatMs) || !reader.hasCaughtUp) return null;
    lastMs = nowMs();
    const isIdle = lastOffset === reader.lastOffset && reader.position.hasMoved;
    lastOffset = reader.lastOffset;
    if (wantedMs === 0 && !isIdle) return null;
    const offset = records.place(reader.position.offset(Math.floor(lastMs / 1000)));
    const wait = queue.add([heartbeatRecord(records.names, { partition: records.partition, offset }, lastMs)], 512);
    return action === "" ? wait : sessions.query(action).then(() => {});
  };
}

/**
 * Returns a function that lets the worker store the end of the last transaction once the connector has had no record
 * for a while. The offset of a change lies before that end, the server removes old parts of its binlog, and
 * `blum verify` waits for this offset. No topic gets a record.
 */
export function positions(options: PositionOptions): () => Promise<void> | null {
  const { nowMs, queue, reader, records } = options;
  let last = { offset: queue.lastOffset, sinceMs: nowMs() };
  return () => {
    if (last.offset !== queue.lastOffset) last = { offset: queue.lastOffset, sinceMs: nowMs() };
    if (nowMs() - last.sinceMs < idlePositionMs || !reader.hasCaughtUp || !reader.position.hasMoved) return null;
    const end = reader.position.offset(Math.floor(nowMs() / 1000));
    if (last.offset?.file === end.file && Number(last.offset?.pos) === end.pos) return null;
    const offset = records.place(end);
    last = { offset, sinceMs: nowMs() };
    return queue.add([positionRecord(records, offset)], 0);
  };
}
