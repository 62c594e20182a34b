// Sends dead letters back to their topics, once the cause of their failure is fixed. The dead letters may come from this client's consumers, from share groups
// or from Kafka Connect.

import { systemClock } from "@blumfeld/host/process";
import { Admin } from "../admin/admin.ts";
import { KafkaError } from "../base/errors.ts";
import { processWarnings } from "../base/process-warnings.ts";
import type { Message } from "../consumer/message.ts";
import { SendListError } from "../producer/calls.ts";
import { type FailureOrigin, ownHeaders, redeliveryHeaders } from "../retry/failure-headers.ts";
import { CopyProducers } from "../retry/failure-size.ts";
import { type ArrivalSearch, arrivedRecords, type LetterRecord } from "./arrived-letters.ts";
import { connectPrefix, type DeadLetter, type DeadLetterOptions, waitingBatches } from "./dead-letters.ts";
import { ReplayLock } from "./replay-lock.ts";
import { type ReplayAudience, ReplayTargets } from "./replay-targets.ts";
import { SentLetters } from "./sent-letters.ts";

/** Which dead letters are sent back, and where to. */
export interface ReplayOptions extends DeadLetterOptions {
  /** Who gets the letters. Default: "group" with `failedGroup`, otherwise "topic". */
  readonly audience?: ReplayAudience;
  /** Called before letters go to a topic that these groups read too, which have not failed. Default: logs a warning. */
  readonly onOtherGroups?: (topic: string, groups: readonly string[]) => void;
  /** Called before letters are sent that an interrupted replay may have sent already. Default: logs the warning. */
  readonly onPossibleRepeats?: (warning: string) => void;
  /** Called if this replay has to wait for the end of another one. Default: logs the warning. */
  readonly onWait?: (warning: string) => void;
  /** Returns the topic for a dead letter; null: skip it. Default: the topic where it first failed. */
  readonly to?: (letter: Message, origin: FailureOrigin) => string | null;
  /**
   * The only topics that dead letters may be sent to. If this option is missing, anyone who may write dead letters can choose any topic that the replaying user
   * may write to.
   */
  readonly topics?: readonly string[];
  /**
   * Called as the replay goes on, and before it fails. `sent`: the dead letters that the brokers have acknowledged.
   * `committed`: how many of these the group has stored as sent. A later replay looks for the others. `failed`:
   * the place of the first dead letter that the brokers have not acknowledged.
   */
  readonly onProgress?: (progress: {
    readonly sent: number;
    readonly committed: number;
    readonly failed?: { readonly partition: number; readonly offset: number };
  }) => void;
}

/** The result of `replayDeadLetters`. */
export interface Replayed {
  readonly sent: number;
  /** The number of dead letters that were not sent back, because `to` or `topics` excluded them or because their headers do not name their topic. */
  readonly skipped: number;
}

/** Replays the dead letters that are in the topic now. A dead letter counts as replayed when the brokers have acknowledged it. */
export async function replayDeadLetters(options: ReplayOptions): Promise<Replayed> {
  const { audience, deadLetter, failedGroup, groupId, signal, to, topics, ...rest } = options;
  const { onOtherGroups, onPossibleRepeats, onProgress, onWait, ...client } = rest;
  const logger = client.logger ?? processWarnings();
  const warn = (topic: string, groups: readonly string[]): void =>
    logger.warn({ topic }, `these groups also read ${topic}, and get the dead letters too: ${groups.join(", ")}`);
  const choice = { to, topics, onOtherGroups: onOtherGroups ?? warn };
  const onUnknown = (topic: string, reason: string): void => {
    const text = `the last batch of an interrupted replay may be repeated in ${topic}, because ${reason}`;
    if (onPossibleRepeats === undefined) logger.warn({ topic }, text);
    else onPossibleRepeats(text);
  };
  const clock = client.ports?.clock ?? systemClock;
  await using admin = new Admin(client);
  const targets = new ReplayTargets(admin, client, audience ?? (failedGroup === undefined ? "topic" : "group"), logger);
  const done = await SentLetters.read(admin, { client, deadLetter, failedGroup, groupId, signal });
  await using lock = new ReplayLock(client, { groupId: done.groupId, deadLetter, signal });
  await lock.acquire(admin, onWait ?? ((warning) => logger.warn({ topic: deadLetter }, warning)));
  await done.takeOver((offset) => lock.commit(offset));
  await using _copies = await done.keepCopies(logger);
  const store = lockedStore(done, lock, failedGroup);
  const producers = new CopyProducers(client);
  let timestamp = 0;
  let sent = 0;
  let skipped = 0;
  try {
    for await (const { letters, nextOffset, partition } of waitingBatches(client, done, signal)) {
      const records = new Map<DeadLetter, LetterRecord>();
      for (const letter of letters) {
        const record = await recordOf(letter, targets, choice);
        if (record === null) skipped++;
        else records.set(letter, record);
      }
      const claimed = await claimedLetters(records, done);
      const arrived = await removeArrived(records, claimed, { client, signal, onUnknown });
      if (records.size > 0) {
        // Each batch has a timestamp of its own, so that an equal letter of the one before is not taken for its own.
        timestamp = Math.max(timestamp + 1, Math.floor(clock.wallMs()));
        await store(0, partition, letters[0]!.message.offset, arrived, { end: nextOffset, timestamp });
      }
      const { acknowledged, refusal } = await sendAll(producers, records, timestamp);
      const failure = refusal && { failed: { partition, offset: refusal.offset } };
      const committed = sent;
      sent += acknowledged.length;
      onProgress?.({ sent, committed, ...failure });
      const inDoubt = refusal?.error.results.some(mayHaveArrived) ? { end: nextOffset, timestamp } : undefined;
      await store(
        acknowledged.length,
        partition,
        refusal?.offset ?? nextOffset,
        [...arrived, ...acknowledged],
        inDoubt,
      );
      onProgress?.({ sent, committed: sent, ...failure });
      if (refusal !== null) throw refusal.error;
    }
  } finally {
    await producers.close();
  }
  return { sent, skipped };
}

/**
 * Returns a function that stores the progress, after `sentCount` letters were sent. It rejects if the replay has lost its
 * lock, by being frozen or cut off from the coordinator for longer than its session.
 */
function lockedStore(done: SentLetters, lock: ReplayLock, failedGroup: string | undefined) {
  async function requireLock(risk: string | null): Promise<void> {
    if (await lock.isHeld()) return;
    const consequence = risk === null ? "" : `; if another replay has run meanwhile, ${risk}`;
    throw new KafkaError({
      code: "FENCED_INSTANCE_ID",
      message: `the replay of ${done.topic} was silent for too long, and has lost its lock${consequence}`,
      retriable: false,
      nextStep: "Check the letters that `blum topic dead-letters` lists, and replay again.",
    });
  }
  return async (sentCount: number, ...progress: Parameters<SentLetters["store"]>): Promise<void> => {
    const [partition, reached] = progress;
    const repeats =
      sentCount === 0 ? null : `it may have sent ${sentCount} of the letters in partition ${partition} too`;
    // The coordinator fences the commits of the locked group, but a single group's position is outside of that.
    const isFenced = failedGroup === undefined;
    if (!isFenced) await requireLock(repeats);
    await done.store(...progress).catch(async (error: unknown) => {
      // The coordinator's own error would advise on a consumer's settings.
      if (error instanceof KafkaError && error.recovery === "rejoin-group") await requireLock(repeats);
      throw error;
    });
    if (!isFenced) await requireLock(`its position in partition ${partition} may have been set back to ${reached}`);
  };
}

/** A record whose answer was lost may be in its topic all the same. */
function mayHaveArrived(result: unknown): boolean {
  return result instanceof KafkaError && (result.retriable || result.code.endsWith("TIMEOUT"));
}

/** The letters that other replays have begun to send, by the timestamp of their records. */
type ClaimedLetters = Map<number, Map<LetterRecord, DeadLetter>>;

async function claimedLetters(records: ReadonlyMap<DeadLetter, LetterRecord>, done: SentLetters) {
  const byTimestamp: ClaimedLetters = new Map();
  for (const [letter, record] of records)
    for (const timestamp of await done.interruptedAt(letter.message, letter.group))
      byTimestamp.set(timestamp, (byTimestamp.get(timestamp) ?? new Map()).set(record, letter));
  return byTimestamp;
}

/** Removes the letters that another replay has sent, and returns their offsets. */
async function removeArrived(records: Map<DeadLetter, LetterRecord>, claimed: ClaimedLetters, search: ArrivalSearch) {
  const offsets: number[] = [];
  for (const [timestamp, letters] of claimed)
    for await (const record of arrivedRecords([...letters.keys()], timestamp, search)) {
      const letter = letters.get(record)!;
      records.delete(letter);
      offsets.push(letter.message.offset);
    }
  return offsets;
}

/** Null if the letter is skipped. */
async function recordOf(
  letter: DeadLetter,
  targets: ReplayTargets,
  { onOtherGroups, to, topics }: Pick<ReplayOptions, "onOtherGroups" | "to" | "topics">,
): Promise<LetterRecord | null> {
  const { group, message, origin } = letter;
  if (origin === null) return null;
  const topic = to === undefined ? origin.topic : to(message, origin);
  if (topic === null || topics?.includes(topic) === false) return null;
  const { key, value } = message;
  const redelivery = await targets.redeliveryOf(letter);
  if (redelivery !== null) await targets.checkIsCurrent(topic, group, origin.topic);
  else if (topic === origin.topic) await targets.checkIsCurrent(topic, null);
  if (redelivery !== null)
    return { topic: redelivery, key, value, headers: redeliveryHeaders(message, topic, targets.isGroupChosen) };
  const others = await targets.furtherReaders(topic, group);
  if (others.length > 0) onOtherGroups?.(topic, others);
  return { topic, key, value, headers: ownHeaders(message).filter(([name]) => !name.startsWith(connectPrefix)) };
}

/** Returns the offsets of the letters that have arrived, and the first one that has not. */
async function sendAll(producers: CopyProducers, records: ReadonlyMap<DeadLetter, LetterRecord>, timestamp: number) {
  const letters = Array.from(records.keys(), ({ message }) => message);
  const offsets = letters.map(({ offset }) => offset);
  try {
    await producers.for(letters).send(Array.from(records.values(), (record) => ({ ...record, timestamp })));
    return { acknowledged: offsets, refusal: null };
  } catch (error) {
    if (!(error instanceof SendListError)) throw error;
    const isRefused = error.results.map((result) => result instanceof Error);
    const refusal = { error, offset: offsets[isRefused.indexOf(true)]! };
    return { acknowledged: offsets.filter((_, at) => !isRefused[at]), refusal };
  }
}
