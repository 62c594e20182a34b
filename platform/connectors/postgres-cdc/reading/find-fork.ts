// Asks the server whether the stored position is in its history.
import { createHash } from "node:crypto";
import { type Position, RetriableError } from "@blumfeld/connect";
import { sleep } from "@blumfeld/core/base";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import type { Client } from "pg";
import { nextEpoch, uncheckedFailover } from "../../base/log-position.ts";
import { endClient } from "../base/database.ts";
import {
  forkOf,
  type History,
  isCatchingUp,
  parseSwitchLsns,
  reachedLsn,
  readHistory,
  type ServerHistory,
} from "../base/history.ts";
import { lsnText, parseLsn } from "../base/lsn.ts";
import { readPosition } from "../base/position.ts";
import { ReplayCheck } from "../base/replay-check.ts";
import { decodeMessage } from "../replication/pgoutput.ts";
import { ReplicationStream } from "../replication/replication-stream.ts";
import { startCommand, streamOptions } from "./follow-log.ts";
import type { Running } from "./running.ts";
import { type SlotFacts, slotFacts } from "./slot.ts";
import { isSlotTrusted } from "./start-plan.ts";

const pollMs = 50;
const releasePollsMax = 200;
/** Two minutes. A server that decodes a large transaction answers only after half of `wal_sender_timeout`. */
const silentPollsMax = 2400;

export interface FoundHistory {
  /** Why the stored position is not in the server's history. Null if it is. */
  readonly fork: string | null;
  /** Why the topics may have changes that the server lacks, although the run can continue. */
  readonly doubt?: string;
  /** What the run follows. */
  readonly history: History;
}

/** The slot must be the connector's, and not be in use. Nothing is confirmed to it. */
export async function findFork(running: Running, slot: SlotFacts | null): Promise<FoundHistory> {
  const { from, sent } = running;
  const server = await withReplication(running, serverHistory);
  const found = await checkOffset(running, server, from, slot);
  if (found.fork !== null || !sent) return found;
  const {
    fork,
    history: { epoch },
  } = await checkOffset(running, server, sent.offset, slot);
  const isSameTimeline = (readHistory(sent.offset) ?? server).timeline === server.timeline;
  if (fork !== null || sent.isExact || isSameTimeline) return { fork, history: { ...found.history, epoch } };
  const history = { ...found.history, epoch: nextEpoch(epoch, systemClock.wallMs()) };
  return { fork, doubt: uncheckedFailover, history };
}

async function checkOffset(
  running: Running,
  server: ServerHistory,
  offset: Position | null,
  slot: SlotFacts | null,
): Promise<FoundHistory> {
  const stored = readPosition(offset);
  const former = readHistory(offset);
  const optionsHash = createHash("sha256").update(streamOptions(running)).digest("hex").slice(0, 8);
  const confirmedLsn = slot === null || slot.isLost ? null : slot.confirmedLsn;
  const resumeLsn = stored?.commitLsn ?? confirmedLsn ?? 0n;
  const lastCommit = former?.optionsHash === optionsHash ? former.lastCommit : { lsn: resumeLsn, timeUs: null };
  const history = { ...server, epoch: former?.epoch ?? 0, optionsHash, lastCommit };
  if (stored === null) return { fork: null, history };

  const lsn = reachedLsn(stored, former);
  if (isCatchingUp(lsn, former, server))
    throw new RetriableError(
      `the standby has the log up to ${lsnText(server.endLsn)}, and the connector has read up to ${lsnText(lsn)}; it waits until the standby has caught up or is promoted`,
    );
  // Who trusts a slot that lies ahead has stopped the writes and made it, as Debezium's users do for an upgrade.
  if (isSlotTrusted(running.config) && (confirmedLsn ?? 0n) >= lsn) return { fork: null, history };
  let fork = forkOf(lsn, former, server);
  if (fork === null && confirmedLsn !== null) {
    const check = new ReplayCheck(lastCommit, resumeLsn, confirmedLsn);
    if (check.verdict === null) {
      await withReplication(running, (client) => replay(running, client, check));
      await untilReleased(running);
    }
    if (check.verdict === "forked")
      fork = `the server's log before ${lsnText(lsn)} has other commits than the connector has read there, as after a restore`;
  }
  if (fork === null) return { fork, history };
  return { fork, history: { ...history, epoch: nextEpoch(history.epoch, systemClock.wallMs()) } };
}

async function withReplication<Result>({ database }: Running, work: (client: Client) => Promise<Result>) {
  const client = await database.connectForReplication();
  try {
    return await work(client);
  } finally {
    await endClient(client);
  }
}

async function serverHistory(client: Client): Promise<ServerHistory> {
  const ask = async <Name extends string>(command: string) =>
    (await client.query<Record<Name, string>>(command)).rows[0]!;
  const { standby } = await ask<"standby">("SELECT pg_is_in_recovery()::text AS standby");
  const system = await ask<"systemid" | "timeline" | "xlogpos">("IDENTIFY_SYSTEM");
  const timeline = Number(system.timeline);
  const content = timeline === 1 ? "" : await historyFile(client, timeline);
  return {
    systemId: system.systemid,
    timeline,
    isStandby: standby === "true",
    endLsn: parseLsn(system.xlogpos),
    switchLsns: parseSwitchLsns(content),
  };
}

/** Empty if the file is gone, as in a backup without `pg_wal`. No former timeline is then known to be the server's. */
async function historyFile(client: Client, timeline: number): Promise<string> {
  try {
    const { rows } = await client.query<{ content: string | Buffer }>(`TIMELINE_HISTORY ${timeline}`);
    return String(rows[0]!.content);
  } catch (error) {
    if ((error as { readonly code?: string }).code === "58P01") return "";
    throw error;
  }
}

/** Reads the slot until the check has a verdict. */
async function replay(running: Running, client: Client, check: ReplayCheck): Promise<void> {
  const stream = new ReplicationStream(client, (bytes, start) => {
    const message = decodeMessage(bytes, start);
    if (message.kind === "begin") check.onCommit(message.finalLsn, message.timeUs);
    return null;
  });
  stream.onKeepalive = (lsn) => check.onReached(lsn);
  const streaming = stream.run(startCommand(running, check.startLsn));
  for (let silentPolls = 0; check.verdict === null; silentPolls++) {
    if (silentPolls > silentPollsMax)
      throw new Error(`Connection terminated: no sign of life from the server for ${silentPollsMax * pollMs} ms`);
    const { receivedBytes } = stream;
    await Promise.race([streaming, sleep(systemTimers, pollMs)]);
    running.signal.throwIfAborted();
    if (stream.receivedBytes > receivedBytes) silentPolls = 0;
    stream.sendStatus(true);
  }
}

/** The slot is in use until the server notices the closed connection. If that lasts, its next use fails and says so. */
async function untilReleased({ config, session }: Running): Promise<void> {
  for (let poll = 0; poll < releasePollsMax; poll++) {
    const slot = await slotFacts(session, config["slot.name"] ?? "debezium");
    if (slot?.isActive !== true) return;
    await sleep(systemTimers, pollMs);
  }
}
