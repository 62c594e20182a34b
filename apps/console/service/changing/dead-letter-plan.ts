// The plan that sends dead letters back to the topics in which their processing failed.
import { createHash } from "node:crypto";
import {
  type Admin,
  deadLetterOrigin,
  type Message,
  type ReplayOptions,
  replayDeadLetters,
  SendListError,
  type TopicDescription,
} from "@blumfeld/client";
import { offsetsAt } from "@blumfeld/operations/groups/offsets";
import type { ApplyLine, PreviewedRecord } from "../../contract/index.ts";
import { blum } from "../base/shell.ts";
import { maskedError, type TopicRules } from "../decoding/topic-rules.ts";
import { type OffsetRange, offsetCount, rawRecordOf, readRanges } from "../records/batch-reader.ts";
import type { Asked } from "../requests/router.ts";
import { countText, info, type Planner, refusal, sheet, warning } from "./planned.ts";
import { previewedMax, previewOf, previewSignal } from "./record-preview.ts";
import { auditingRefusals } from "./record-writer.ts";
import { type LetterPlace, SentLetters } from "./sent-letters.ts";

type Chosen = readonly LetterPlace[];

const placeOf = ({ offset, partition }: LetterPlace): string => `${partition} @ ${offset}`;

/**
 * The group that stores the progress. Chosen letters have a group of their own, because in the usual one the others would
 * count as sent, too. It is named after the choice, so that a second attempt finds what the first has sent.
 */
function groupOf(topic: string, chosen: Chosen | undefined): string {
  if (chosen === undefined) return `${topic}.replay`;
  const places = [...new Set(chosen.map(placeOf))].sort().join();
  return `${topic}.replay.${createHash("sha256").update(places).digest("hex").slice(0, 12)}`;
}

/** The offsets from the first to the last chosen letter, or else those after the place that the replays have reached. */
async function waitingRanges(
  admin: Admin,
  { name: topic, partitions }: TopicDescription,
  chosen: Chosen | undefined,
  earlier: SentLetters,
): Promise<OffsetRange[]> {
  const places = partitions.map(({ partition }) => ({ topic, partition }));
  const [firsts, ends] = await Promise.all([offsetsAt(admin, places, "earliest"), offsetsAt(admin, places, "latest")]);
  return places.flatMap(({ partition }, at) => {
    const own = chosen?.filter((one) => one.partition === partition).map(({ offset }) => offset);
    const from = Math.max(firsts[at]!, own === undefined ? earlier.reached(partition) : Math.min(...own));
    const to = Math.min(ends[at]!, own === undefined ? ends[at]! : Math.max(...own) + 1);
    return from < to ? [{ topic, partition, from, to }] : [];
  });
}

/** A letter's header may name any topic, and there its masked fields would be shown. */
function requireSameMasks(rules: TopicRules, deadLetter: string, to: string): void {
  const kept = rules.maskOf(to);
  if ([...(rules.maskOf(deadLetter) ?? [])].some((field) => kept?.has(field) !== true))
    throw maskedError(`${deadLetter} has masked fields, which ${to} would show`);
}

async function firstLetters(
  asked: Asked,
  ranges: readonly OffsetRange[],
  isWanted: (letter: Message) => boolean,
): Promise<PreviewedRecord[]> {
  const { decoder, view } = asked;
  const signal = previewSignal(asked.signal);
  const preview: PreviewedRecord[] = [];
  try {
    for await (const { messages } of readRanges(view, ranges, { isCommittedOnly: false, signal }))
      for (const letter of messages.filter(isWanted)) {
        const to = deadLetterOrigin(letter)?.topic ?? null;
        if (to !== null) requireSameMasks(decoder.rules, letter.topic, to);
        preview.push(await previewOf(decoder, rawRecordOf(letter, letter), { from: placeOf(letter), to }));
        if (preview.length === previewedMax) return preview;
      }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return preview;
}

export const planDeadLetters: Planner<"deadLetters.send"> = (asked, change) =>
  auditingRefusals(`Send dead letters of ${change.topic} again`, planAllowed(asked, change));

const planAllowed: Planner<"deadLetters.send"> = async (asked, { records, topic }) => {
  const { admin } = asked.view.parts;
  const [described] = await admin.describeTopics([topic], { timeoutMs: 10_000 });
  if (described!.error !== null) throw described!.error;
  const groupId = groupOf(topic, records);
  const earlier = await SentLetters.read(admin, groupId, topic);
  const missing = records?.filter((place) => !earlier.has(place));
  const wanted = missing === undefined ? null : new Set(missing.map(placeOf));
  const isWanted = (letter: Message): boolean => wanted?.has(placeOf(letter)) ?? !earlier.has(letter);
  const ranges = await waitingRanges(admin, described!, missing, earlier);
  const count = wanted?.size ?? Math.max(0, offsetCount(ranges) - earlier.aheadCount);
  return {
    sheet: sheet(`Send dead letters of ${topic} again`, {
      effects: [
        info(
          `${wanted === null ? `All that were not sent back yet, up to ${countText(count, "record")},` : countText(wanted.size, "record")} go to the topics where they failed, without the headers that describe the failure.`,
        ),
        warning("Fix the cause first, or they come back."),
      ],
      preview: await firstLetters(asked, ranges, isWanted),
      commands: [blum("topic", "replay", topic)],
    }),
    facts: described!.id,
    growing: { count, warning: "Dead letters are still arriving. Those that arrive until you confirm are sent too." },
    apply: (applying) => sendMissing(applying, topic, groupId, wanted),
  };
};

/** Sends the letters that the group has not stored as sent. `wanted`: the places of the chosen ones; null: all. */
async function* sendMissing(
  { decoder, signal, view }: Asked,
  topic: string,
  groupId: string,
  wanted: ReadonlySet<string> | null,
): AsyncGenerator<ApplyLine> {
  const { admin, options } = view.parts;
  const done = await SentLetters.read(admin, groupId, topic);
  let progress: Parameters<NonNullable<ReplayOptions["onProgress"]>>[0] = { sent: 0, committed: 0 };
  let omitted = 0;
  // The replay sends one batch of one partition at a time. These are its letters, in the order of the results.
  let handed: LetterPlace[] = [];
  let tried: LetterPlace[] = [];
  try {
    const { sent, skipped } = await replayDeadLetters({
      ...options,
      groupId,
      deadLetter: topic,
      signal,
      to(letter, origin) {
        if (done.has(letter) || wanted?.has(placeOf(letter)) === false) {
          omitted++;
          return null;
        }
        requireSameMasks(decoder.rules, topic, origin.topic);
        handed.push({ partition: letter.partition, offset: letter.offset });
        return origin.topic;
      },
      onProgress(now) {
        progress = now;
        tried = handed;
        handed = [];
      },
    });
    if (wanted === null) await done.store();
    else await admin.deleteGroups([groupId]);
    const left = wanted === null ? skipped - omitted : wanted.size - sent;
    const rest = left > 0 ? `; ${left} do not say where they come from` : "";
    yield { kind: "end", outcome: left > 0 ? "partly" : "done", text: `Sent ${countText(sent, "record")}${rest}.` };
  } catch (error) {
    const { committed, failed, sent } = progress;
    if (sent > committed) done.add(tried[0]!, acknowledgedOf(tried, error));
    // The failures are reported only after this, because the generator ends at a `yield` if the page has gone.
    const unstored = await done.store().then(() => null, refusal);
    yield { kind: "failure", about: topic, error: refusal(error) };
    if (unstored !== null) yield { kind: "failure", about: groupId, error: unstored };
    const first = failed === undefined ? "" : ` The first that failed is ${placeOf(failed)}.`;
    const text = `The brokers have acknowledged ${countText(sent, "record")}.${first}`;
    const next =
      unstored === null
        ? "sends only those that are missing"
        : "may send some a second time: the progress was not stored";
    yield { kind: "end", outcome: "partly", text: sent === 0 ? text : `${text} The next attempt ${next}.` };
  }
}

/** The letters of an uncommitted batch that have arrived. If `error` does not list them, only the commit has failed. */
function acknowledgedOf(tried: readonly LetterPlace[], error: unknown): readonly LetterPlace[] {
  return error instanceof SendListError ? tried.filter((_, at) => !(error.results[at] instanceof Error)) : tried;
}
