// Follows the write-ahead log until the task ends. Also carries out Debezium's signals, such as a user's request for a new snapshot.

import { type Position, RetriableError } from "@blumfeld/connect";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import type { Client } from "pg";
import { startMarking } from "../../base/marking.ts";
import {
  areMarksDeleted,
  IncrementalSnapshot,
  openSignalChannels,
  parseSignal,
  parseSnapshotRequest,
  type SignalRow,
  type Table,
  tableText,
  textsOf,
} from "../../cdc/index.ts";
import type { FollowedHistory } from "../base/history.ts";
import { lsnText } from "../base/lsn.ts";
import type { StoredPosition } from "../base/position.ts";
import { isOn, publicationOf } from "../base/settings.ts";
import { literal, quoted } from "../base/sql.ts";
import type { TableFacts } from "../catalog/tables.ts";
import { ReplicationStream } from "../replication/replication-stream.ts";
import { ChangeStream } from "./change-stream.ts";
import { postgresChunks } from "./chunks.ts";
import { LogMarks } from "./log-marks.ts";
import { readAgain } from "./read-again.ts";
import { chosenTables, type Running } from "./running.ts";
import { requireAllRows } from "./snapshot-guard.ts";
import { readForSignal } from "./snapshots.ts";
import type { TableWatch } from "./table-watch.ts";
import { UnchangedValues } from "./unchanged-values.ts";
import { UnseenCommits } from "./unseen-commits.ts";
import { watchedQueries } from "./watchdog.ts";

export interface Following {
  readonly running: Running;
  readonly watch: TableWatch;
  /**
   * The connection for the replication protocol. It stays open when the task ends, so that the connector can still confirm to the database how far it has read
   * the log.
   */
  readonly replication: Client;
  readonly history: FollowedHistory;
  readonly from: StoredPosition | null;
  /** The stored offset, which may have the state of an unfinished incremental snapshot. */
  readonly offset: Position | null;
  /** Called when the stream has begun. The function that it returns is called once a second, for regular work. */
  readonly onStream: (stream: ReplicationStream, changes: ChangeStream) => () => Promise<void>;
}

const tickMs = 1000;

/** Follows the write-ahead log. Resolves when `running.signal` aborts. */
export async function followLog(following: Following): Promise<void> {
  const { from, history, offset, onStream, replication, running, watch } = following;
  const { config, logger, signal } = running;
  let fail: (error: unknown) => void = () => {};
  const failed = new Promise<never>((_, reject) => {
    fail = reject;
  });
  failed.catch(() => {});
  const commits = new UnseenCommits(running);
  const snapshot = incrementalSnapshot(running, commits, fail);
  const marks = new LogMarks((timeMs) => {
    if (!snapshot.isRunning) running.onComplete(timeMs);
  });
  const session = watchedQueries({ ...running, timers: systemTimers });
  const unchanged: UnchangedValues = new UnchangedValues({ ...running, session }, () => stream.upcoming());
  const changes = new ChangeStream({
    ...running,
    snapshot,
    commits,
    from,
    history,
    onReached: (lsn) => {
      running.catalog.keys.onReached(lsn);
      marks.onReached(lsn);
    },
    onRelation: (relation, xid, previousOid) => watch.onRelation(relation, xid, previousOid),
    onEarlierRelation: (relation) => watch.onEarlierRelation(relation),
    completed: (relation, isEarlier) => (isEarlier ? watch.completedEarlier(relation) : watch.completed(relation)),
    laterName: (relation, announcedXid, xid) => watch.laterName(relation, announcedXid, xid),
    onPartition: (tableOid, partitionOid, xid) => watch.onPartition(tableOid, partitionOid, xid),
    onTruncate: (table, xid) => watch.onTruncate(table, xid),
    fetch: (wanted) => unchanged.fetch(wanted),
    onSignal: (id, type, data) => answerSignal(running, snapshot, commits, { id, type, data }),
  });
  const stream = new ReplicationStream(replication, (bytes, start, lsn) => changes.onMessage(bytes, start, lsn));
  const slot = config["slot.name"] ?? "debezium";
  const startLsn = from?.commitLsn ?? 0n;
  await commits.begin();
  logger.info({ slot, lsn: lsnText(startLsn) }, "the connector reads the log");
  const streaming = stream.run(startCommand(running, startLsn));
  const work = onStream(stream, changes);
  if (offset !== null) snapshot.restore(offset);
  running.resyncs.attach({
    read: (id, reading) => readAgain({ running, watch, stream, changes, commits }, id, reading),
    fail,
  });
  const channels = openSignalChannels({
    ownerLogin: running.ownerLogin,
    config,
    logger,
    onSignal: (row) => stream.alone(async () => void (await answerSignal(running, snapshot, commits, row))),
    fail,
  });
  const stop = (): void => stream.stop();
  signal.addEventListener("abort", stop, { once: true });
  if (signal.aborted) stop();
  const timer = setInterval(() => void work().catch(fail), tickMs);
  const stopMarking = markLog(running, stream, marks);
  try {
    await Promise.race([streaming, failed]);
  } finally {
    clearInterval(timer);
    stopMarking();
    signal.removeEventListener("abort", stop);
    running.resyncs.detach();
    snapshot.close();
    await channels.close();
  }
}

function markLog({ logger, session }: Running, stream: ReplicationStream, marks: LogMarks): () => void {
  stream.onKeepalive = (lsn) => marks.onReached(lsn);
  return startMarking(logger, async (signal) => {
    await marks.take(session, systemClock);
    // A quiet server says only on request how far it has sent its log.
    if (!signal.aborted) stream.sendStatus(true);
  });
}

function incrementalSnapshot(
  running: Running,
  commits: UnseenCommits,
  fail: (error: unknown) => void,
): IncrementalSnapshot {
  const { catalog, config, logger, notices, records, session } = running;
  const signalTable = (config["signal.data.collection"] ?? "").trim();
  const isReadOnly = isOn(config, "read.only") && session.version >= 140_000;
  const factsOf = new WeakMap<Table, TableFacts>();
  const describe = async (facts: TableFacts): Promise<Table> => {
    const table = await catalog.describe(facts);
    factsOf.set(table, facts);
    return table;
  };
  const snapshot = new IncrementalSnapshot({
    formats: records.formats,
    rowsMax: Number(config["incremental.snapshot.chunk.size"] ?? 1024),
    logger,
    notices,
    fail,
    source: postgresChunks({
      session: watchedQueries({ ...running, timers: systemTimers }),
      commits,
      areMarksDeleted: areMarksDeleted(config),
      formats: records.formats,
      signalTable: signalTable === "" || isReadOnly ? null : signalTable,
      tables: async () => Promise.all((await chosenTables(running)).map(describe)),
      isPartitioned: (table) => factsOf.get(table)?.kind === "p",
      filterOf: (table) => factsOf.get(table)?.filter ?? null,
      async onTable({ condition, table }) {
        await requireAllRows(session, [factsOf.get(table)!]);
        if (condition !== null) return;
        notices.repair(tableText(table.id), "rows");
        // This reports the omitted columns again, which no reading repairs.
        await running.catalog.describe(factsOf.get(table)!);
      },
    }),
  });
  records.positions.push(() => snapshot.position());
  return snapshot;
}

/** The command that makes the slot send the commits from `lsn` on. */
export function startCommand(running: Running, lsn: bigint): string {
  const slot = quoted(running.config["slot.name"] ?? "debezium");
  return `START_REPLICATION SLOT ${slot} LOGICAL ${lsnText(lsn)} (${streamOptions(running)})`;
}

export function streamOptions({ config, session }: Running): string {
  const publication = quoted(publicationOf(config));
  const options = [
    "proto_version '1'",
    `publication_names ${literal(publication)}`,
    ...(session.version >= 140_000 ? ["messages 'true'"] : []),
  ];
  for (const pair of (config["slot.stream.params"] ?? "").split(";")) {
    const [name = "", value = ""] = pair.split(/=(.*)/s);
    if (name.trim() !== "") options.push(`${quoted(name.trim())} ${literal(value.trim())}`);
  }
  return options.join(", ");
}

/**
 * Carries out a signal of the user, such as a request for a snapshot. An invalid signal is only logged. If it ended the task, the task would find the same
 * signal again after each restart.
 */
function answerSignal(
  running: Running,
  snapshot: IncrementalSnapshot,
  commits: UnseenCommits,
  row: SignalRow,
): Promise<void> | null {
  const { logger } = running;
  const refuse = (error: unknown): void => {
    if (error instanceof RetriableError) throw error;
    logger.error({ signal: row.id, err: error }, "a signal is wrong and is skipped");
    running.notices.set("signal", `The signal ${row.id} was not carried out: ${(error as Error).message}.`);
  };
  try {
    const signal = parseSignal(row.id, row.type, row.data);
    logger.info({ signal: signal.id, type: signal.type }, "the connector has got a signal");
    running.notices.set("signal", null);
    switch (signal.type) {
      case "execute-snapshot": {
        const request = parseSnapshotRequest(signal);
        const work =
          request.kind === "incremental"
            ? snapshot.add(request)
            : // First wait until queries see all changes that were already sent: otherwise the snapshot could send older rows after them.
              commits.untilAllSeen().then(() => readForSignal(running, request, running.records.lastOffset));
        return work.catch(refuse);
      }
      case "stop-snapshot":
        snapshot.stop(textsOf(signal.data["data-collections"]));
        return null;
      case "pause-snapshot":
        snapshot.pause();
        return null;
      case "resume-snapshot":
        snapshot.resume();
        return null;
      case "log":
        logger.info({ signal: signal.id }, String(signal.data.message ?? ""));
        return null;
      default:
        logger.warn({ signal: signal.id, type: signal.type }, "there is no such type of signal");
        return null;
    }
  } catch (error) {
    refuse(error);
    return null;
  }
}
