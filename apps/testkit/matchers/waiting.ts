// Reads a topic's records and checks them again and again until the expectation holds or its time is over, because records may arrive a little later than the
// call that sends them.
import type { Message, Topic } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import type { SeenRecord } from "./compare.ts";
import type { Verdict } from "./verdicts.ts";

/** A topic from `createTopic`, or a list of records that the test has read itself. */
export type RecordSource =
  | {
      readonly name: string;
      readonly typed?: Topic<unknown, unknown> | undefined;
      records(): Promise<readonly SeenRecord[]>;
    }
  | readonly SeenRecord[];

export interface WaitOptions {
  /** How long to wait until the expectation holds, in ms of the machine's clock. 0: check once. Default 1,000. */
  readonly withinMs?: number;
}

const withinMsDefault = 1_000;
const betweenLooksMs = 20;

export type Claim = (name: string, records: readonly SeenRecord[]) => Verdict;

export async function judge(
  source: RecordSource,
  claim: Claim,
  { withinMs = withinMsDefault }: WaitOptions = {},
): Promise<Verdict> {
  if (isList(source)) return claim("the list", source);
  if (typeof source?.records !== "function")
    throw new TypeError("give what cluster.createTopic() or cluster.topic(name) returned, or a list of messages");
  const endMs = systemClock.monotonicMs() + withinMs;
  for (;;) {
    const { name, typed } = source;
    const records = await source.records();
    const verdict = claim(
      name,
      typed ? await Promise.all(records.map((each) => decode(typed, each as Message))) : records,
    );
    if (verdict.holds || systemClock.monotonicMs() >= endMs) return verdict;
    await sleep(systemTimers, betweenLooksMs);
  }
}

async function decode(typed: Topic<unknown, unknown>, message: Message): Promise<SeenRecord> {
  const read = await typed.read(message).ready();
  const { headers, key, offset, partition, timestamp, topic, value } = message;
  const decoded = { key: read.key, value: value === null ? null : read.value };
  return { topic, partition, offset, timestamp, key, value, headers, decoded };
}

function isList(source: RecordSource): source is readonly SeenRecord[] {
  return Array.isArray(source);
}
