// The plan that sends dead letters back to the groups, or the topics, in which their processing failed.
import { createHash } from "node:crypto";
import {
  type Admin,
  type DeadLetter,
  describeDeadLetter,
  KafkaError,
  type LetterPlace,
  type ReplayAudience,
  type ReplayOptions,
  replayDeadLetters,
  SentLetters,
  type TopicDescription,
} from "@blumfeld/client";
import { redeliveryTopic } from "@blumfeld/core/model";
import { offsetsAt } from "@blumfeld/operations/groups/offsets";
import type { ApplyLine, Change, PreviewedRecord } from "../../contract/index.ts";
import { blum } from "../base/shell.ts";
import { maskedError, type TopicRules } from "../decoding/topic-rules.ts";
import { type OffsetRange, offsetCount, rawRecordOf, readRanges } from "../records/batch-reader.ts";
import type { Asked } from "../requests/router.ts";
import { countText, info, type Planner, refusal, sheet, warning } from "./planned.ts";
import { previewedMax, previewOf, previewSignal } from "./record-preview.ts";
import { auditingRefusals } from "./record-writer.ts";

type Sending = Extract<Change, { kind: "deadLetters.send" }>;
type Chosen = readonly LetterPlace[];

/** A plan reads so many letters to tell who gets them. */
const surveyedMax = 10_000;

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

function audienceOf({ group, toAllGroups }: Sending): ReplayAudience {
  if (toAllGroups === true) return "topic";
  return group === undefined ? "auto" : "group";
}

function redeliveryOf(letter: DeadLetter, { group, toAllGroups }: Sending): string | null {
  if (toAllGroups === true) return null;
  return group === undefined ? letter.redeliveryTopic : redeliveryTopic(group);
}

interface Survey {
  readonly preview: PreviewedRecord[];
  /** The groups that get their letters alone. */
  readonly groups: Set<string>;
  /** The topics that get letters, each with the groups that have failed there. */
  readonly topics: Map<string, Set<string | null>>;
}

async function surveyLetters(
  asked: Asked,
  change: Sending,
  ranges: readonly OffsetRange[],
  isWanted: (letter: DeadLetter) => boolean | Promise<boolean>,
): Promise<Survey> {
  const { decoder, view } = asked;
  const signal = previewSignal(asked.signal);
  const survey: Survey = { preview: [], groups: new Set(), topics: new Map() };
  const { groups, preview, topics } = survey;
  let count = 0;
  try {
    for await (const { messages } of readRanges(view, ranges, { isCommittedOnly: true, signal }))
      for (const message of messages) {
        const letter = describeDeadLetter(message);
        if (!(await isWanted(letter))) continue;
        if (count++ === surveyedMax) return survey;
        const redelivery = redeliveryOf(letter, change);
        const to = redelivery ?? letter.origin?.topic ?? null;
        if (redelivery !== null) groups.add(letter.group!);
        else if (to !== null) topics.set(to, (topics.get(to) ?? new Set<string | null>()).add(letter.group));
        if (preview.length === previewedMax) continue;
        if (to !== null) requireSameMasks(decoder.rules, message.topic, to);
        preview.push(await previewOf(decoder, rawRecordOf(message, message), { from: placeOf(message), to }));
      }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return survey;
}

/** Says who gets the letters. */
async function audienceEffects({ view }: Asked, { groups, topics }: Survey) {
  const effects = [...groups].map((group) => info(`The letters of group ${group} go to this group alone.`));
  if (topics.size > 0) await view.look();
  for (const [topic, failed] of topics) {
    const others = [...view.groups.states.values()]
      .filter(({ offsets }) => offsets.some((place) => place.topic === topic))
      .map(({ listed }) => listed.groupId)
      .filter((group) => failed.size > 1 || !failed.has(group));
    const text = `Letters go back to ${topic}, without the headers that describe the failure.`;
    effects.push(
      others.length === 0 ? info(text) : warning(`${text} These groups get them too: ${others.sort().join(", ")}.`),
    );
  }
  return effects;
}

export const planDeadLetters: Planner<"deadLetters.send"> = (asked, change) =>
  auditingRefusals(`Send dead letters of ${change.topic} again`, planAllowed(asked, change));

const planAllowed: Planner<"deadLetters.send"> = async (asked, change) => {
  const { group, records, toAllGroups, topic } = change;
  const { admin, options: client } = asked.view.parts;
  const [described] = await admin.describeTopics([topic], { timeoutMs: 10_000 });
  if (described!.error !== null) throw described!.error;
  const groupId = groupOf(topic, records);
  const earlier = await SentLetters.read(admin, { client, deadLetter: topic, groupId, failedGroup: group });
  const missing = records?.filter((place) => !earlier.has(place));
  const wanted = missing === undefined ? null : new Set(missing.map(placeOf));
  const isWanted = (letter: DeadLetter) =>
    wanted?.has(placeOf(letter.message)) !== false && earlier.isWaiting(letter.message, letter.group);
  const ranges = await waitingRanges(admin, described!, missing, earlier);
  const count = wanted?.size ?? Math.max(0, offsetCount(ranges) - earlier.aheadCount);
  const survey = await surveyLetters(asked, change, ranges, isWanted);
  const flags = [...(group === undefined ? [] : ["--group", group]), ...(toAllGroups === true ? ["--all-groups"] : [])];
  return {
    sheet: sheet(`Send dead letters of ${topic} again`, {
      effects: [
        info(
          `${wanted === null ? `All that were not sent back yet, up to ${countText(count, "record")},` : countText(wanted.size, "record")} will be sent.`,
        ),
        ...(await audienceEffects(asked, survey)),
        warning("Fix the cause first, or they come back."),
      ],
      preview: survey.preview,
      commands: [blum("topic", "replay", topic, ...flags)],
    }),
    facts: described!.id,
    growing: { count, warning: "Dead letters are still arriving. Those that arrive until you confirm are sent too." },
    apply: (applying) => sendMissing(applying, change, groupId, wanted),
  };
};

/** Sends the letters that the group has not stored as sent. `wanted`: the places of the chosen ones; null: all. */
async function* sendMissing(
  { decoder, signal, view }: Asked,
  change: Sending,
  groupId: string,
  wanted: ReadonlySet<string> | null,
): AsyncGenerator<ApplyLine> {
  const { admin, options } = view.parts;
  const { group, topic } = change;
  let progress: Parameters<NonNullable<ReplayOptions["onProgress"]>>[0] = { sent: 0, committed: 0 };
  const others = new Set<string>();
  const warnings = new Set<string>();
  try {
    const { sent, skipped } = await replayDeadLetters({
      ...options,
      groupId,
      deadLetter: topic,
      failedGroup: group,
      audience: audienceOf(change),
      signal,
      to(letter, origin) {
        if (wanted?.has(placeOf(letter)) === false) return null;
        requireSameMasks(decoder.rules, topic, redeliveryOf(describeDeadLetter(letter), change) ?? origin.topic);
        return origin.topic;
      },
      onOtherGroups(_, groups) {
        for (const other of groups) others.add(other);
      },
      onPossibleRepeats: (text) => void warnings.add(` Warning: ${text}.`),
      // The progress of chosen letters is deleted at the end, so a replay that had waited would send them again.
      onWait() {
        throw new KafkaError({
          code: "FENCED_INSTANCE_ID",
          message: `another replay of ${topic} is running, or was interrupted seconds ago`,
          retriable: false,
          nextStep: "Wait for its end, and then send what is left.",
        });
      },
      onProgress(now) {
        progress = now;
      },
    });
    if (wanted !== null) await admin.deleteGroups([groupId]);
    const left = wanted === null ? skipped : wanted.size - sent;
    const rest = left > 0 ? `; ${left} do not say where they come from` : "";
    const also = others.size === 0 ? "" : ` These groups get them too: ${[...others].join(", ")}.`;
    const text = `Sent ${countText(sent, "record")}${rest}.${also}${[...warnings].join("")}`;
    yield { kind: "end", outcome: left > 0 ? "partly" : "done", text };
  } catch (error) {
    const { committed, failed, sent } = progress;
    yield { kind: "failure", about: topic, error: refusal(error) };
    const first = failed === undefined ? "" : ` The first that failed is ${placeOf(failed)}.`;
    const text = `The brokers have acknowledged ${countText(sent, "record")}.${first}`;
    const next =
      sent === committed
        ? "sends only those that are missing"
        : "looks for them in their topics: the progress was not stored";
    yield { kind: "end", outcome: "partly", text: sent === 0 ? text : `${text} The next attempt ${next}.` };
  }
}
