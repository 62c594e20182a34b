// Decides whether a run begins with a snapshot or continues in the write-ahead log, and whether the replication slot can still be used. Does no I/O.
import type { Config } from "@blumfeld/connect";
import { reachedLsn } from "../base/history.ts";
import { lsnText } from "../base/lsn.ts";
import type { StoredPosition } from "../base/position.ts";
import { isOn, outboxOf } from "../base/settings.ts";
import type { SlotFacts } from "./slot.ts";

export interface StartPlan {
  readonly reads: "snapshot" | "log" | "nothing";
  /** Whether the connector follows the write-ahead log after the snapshot. */
  readonly isFollowed: boolean;
  readonly slot: "keep" | "create" | "replace" | "none";
}

export interface StartFacts {
  readonly config: Config;
  readonly stored: StoredPosition | null;
  readonly slot: SlotFacts | null;
  /** Whether an earlier run of the same task has got past its snapshot, so that this run only connects again. */
  readonly hasStarted: boolean;
  /** Whether the connector reads tables again by itself (`blumfeld.resync.mode=auto`). */
  readonly isAutomatic?: boolean;
  /** Why the stored position is not in the server's history, if it is not. */
  readonly fork?: string | null;
  /** The relay that has sent the outbox's events so far, if any has. */
  readonly sender?: string | null;
  /** For an outbox: the slot as it would be if everything that was sent had been confirmed. */
  readonly sentSlot?: SlotFacts | null;
}

/** An outbox's rows are events, so reading its table again is no repair: the table has lost some, and others were sent. */
const relayBehindSlot =
  "This cluster lacks the outbox's events in between, as it does after a restore or a forced switch. To continue after them, apply the outbox's URL with ?resume=slot (offset.mismatch.strategy=trust_slot), and remove that once events arrive again";
const relayBehindSent =
  "this cluster lacks events that the relay has sent, as it does after a restore or a forced switch. The database still has them. To send them again, apply the outbox's URL with ?resume=offset (offset.mismatch.strategy=trust_offset); a handler that has had one before then gets it twice. To continue without them, use ?resume=slot. Remove the parameter once events arrive again";
const relayWithoutSlot =
  "Stop the relay, delete the rows of the outbox table that their topics have already, drop its slot if it has one, delete the relay's offsets and start it again. It then sends the remaining rows, but not in the order of their commits";
const resumeStep =
  "apply the outbox's URL with ?resume=slot (offset.mismatch.strategy=trust_slot), and remove that once events arrive again. Events that were sent but not confirmed to the database are then sent twice";

/** Throws if the outbox belongs to a relay of another name, unless the user hands it over. */
export function checkSender(config: Config, slot: SlotFacts | null, sender: string | null): void {
  if (sender === null || sender === outboxOf(config)?.relay) return;
  if (isSlotTrusted(config) && slot?.isActive !== true) return;
  throw new Error(
    `the outbox of the database ${config["database.dbname"]} belongs to the relay ${sender}. A database has one relay, and one with another name would send events again. Keep the name ${sender}. Or delete that relay first, then ${resumeStep}`,
  );
}

/** Decides how the run begins. If changes would be lost, throws an error that says what to do. */
export function startPlan({
  config,
  fork = null,
  hasStarted,
  isAutomatic = false,
  sender = null,
  sentSlot = null,
  slot,
  stored,
}: StartFacts): StartPlan {
  const mode = (config["snapshot.mode"] ?? "initial").trim().toLowerCase();
  const name = config["slot.name"] ?? "debezium";
  const isConfigured = mode === "configuration_based";
  const configured = (part: string): boolean => isOn(config, `snapshot.mode.configuration.based.${part}`);
  const isFollowed = isConfigured ? configured("start.stream") : mode !== "initial_only";
  const readsRows = isConfigured ? configured("snapshot.data") : mode !== "no_data" && mode !== "never";
  if (slot !== null) checkSlot(slot, name, config["database.dbname"] ?? "postgres");

  const isNew = stored === null || stored.isUnfinished;
  const created: StartPlan["slot"] = slot === null ? "create" : slot.isLost || fork !== null ? "replace" : "keep";
  checkSender(config, slot, sender);
  // A snapshot would repeat the rows that were sent and are not deleted yet.
  if (sender !== null && isNew && created === "keep") {
    if (isSlotTrusted(config)) return { reads: "log", isFollowed, slot: "keep" };
    throw new Error(
      `the relay ${sender} has read this outbox before, but has no offsets in this cluster. To continue where the slot ${name} is, ${resumeStep}`,
    );
  }
  const slotFor = isFollowed || slot !== null ? created : "none";
  if ((mode === "always" && !hasStarted) || (isNew && readsRows))
    return { reads: "snapshot", isFollowed, slot: slotFor };
  if (!isFollowed) return { reads: "nothing", isFollowed, slot: "none" };
  if (isNew) return { reads: "log", isFollowed, slot: created };

  const loss = fork ?? lossOf(config, slot, stored);
  const lacksSent = loss === null && sentSlot !== null && lossOf(config, sentSlot, stored) !== null;
  if (lacksSent && !isAutomatic && !isOffsetTrusted(config)) throw new Error(relayBehindSent);
  if (loss === null) return { reads: "log", isFollowed, slot: "keep" };
  const renewed = { isFollowed, slot: slot === null ? "create" : "replace" } as const;
  if (isAutomatic) return { reads: "log", ...renewed };
  if (mode === "when_needed" || mode === "always" || (isConfigured && configured("snapshot.on.data.error")))
    return { reads: "snapshot", ...renewed };
  if (outboxOf(config)?.hasRecords)
    throw new Error(`${loss}. ${created === "keep" ? relayBehindSlot : relayWithoutSlot}`);
  if (outboxOf(config) !== null) throw new Error(`${loss}, so changes may be lost. ${relayWithoutSlot}`);
  throw new Error(
    `${loss}, so changes may be lost. To read all tables again, set blumfeld.resync.mode=auto or snapshot.mode=when_needed, or stop the connector, delete its offsets and start it again`,
  );
}

function checkSlot({ database, plugin }: SlotFacts, name: string, wanted: string): void {
  if (plugin !== "pgoutput")
    throw new Error(
      `the slot ${name} belongs to the plugin ${plugin || "of a physical standby"}; set another slot.name, or drop the slot`,
    );
  if (database !== wanted)
    throw new Error(
      `the slot ${name} belongs to the database ${database}, and not to ${wanted}; set another slot.name`,
    );
}

export const isSlotTrusted = (config: Config): boolean =>
  /^\s*trust_(slot|greater)/i.test(config["offset.mismatch.strategy"] ?? "");

export const isOffsetTrusted = (config: Config): boolean =>
  /^\s*trust_offset/i.test(config["offset.mismatch.strategy"] ?? "");

/** Why the replication slot no longer has all changes after the stored offset. Null if it has them. */
export function lossOf(config: Config, slot: SlotFacts | null, stored: StoredPosition): string | null {
  const name = config["slot.name"] ?? "debezium";
  if (slot === null) return `the replication slot ${name} is gone`;
  if (slot.isLost) return `the database has removed log that the slot ${name} still needed (max_slot_wal_keep_size)`;
  const reached = reachedLsn(stored);
  if (isSlotTrusted(config) || slot.confirmedLsn === null || slot.confirmedLsn <= reached) return null;
  return `the slot ${name} begins at ${lsnText(slot.confirmedLsn)}, and the connector has read up to ${lsnText(reached)}: another program has moved the slot or made a new one`;
}
