// What a repartitioning stores in its compacted topic, so that the next run can continue it.

import type { Admin, ClientOptions, ProducerRecord } from "@blumfeld/client";
import type { CodecName } from "@blumfeld/core/compression";
import { repartitionJournalSuffix } from "@blumfeld/core/model";
import type { Layout } from "@blumfeld/core/protocol";
import { batchesIn } from "./ranges.ts";
import { type Offsets, topicOffsets } from "./topic-offsets.ts";

/** A moment of the copy: the records before `source` are exactly those before `target`. */
export interface Cut {
  readonly source: Offsets;
  readonly target: Offsets;
}

export interface Setup {
  readonly sourceId: string;
  readonly targetId: string;
  readonly layout: Layout;
  readonly compression: CodecName;
}

export interface Progress extends Cut {
  readonly recordCount: number;
  /** How many records were not in the partition of their key. */
  readonly misplacedCount: number;
}

export interface Entries {
  setup?: Setup;
  progress?: Progress;
  /** The start of the last complete run, and how many offsets without a record the copy had passed at its end. */
  caughtUp?: { readonly timeMs: number; readonly gapCount: number };
  /** Where the copy was when producers were told to switch. */
  finished?: Cut;
  /** A cut at the offsets of a stopped group. */
  [key: `cut:${string}`]: Cut | undefined;
  /** The offsets that a group had and got when it was moved. */
  [key: `moved:${string}`]: Cut | undefined;
}

/** The name of the journal's topic, and the transactional id of the copy. */
export function journalName(target: string): string {
  return target + repartitionJournalSuffix;
}

export function journalRecords(target: string, entries: Entries): ProducerRecord[] {
  const topic = journalName(target);
  return Object.entries(entries).map(([key, value]) => ({ topic, partition: 0, key, value: JSON.stringify(value) }));
}

/** Reads up to the high watermark, and so waits for the outcome of the last transaction. */
export async function readJournal(admin: Admin, client: ClientOptions, target: string): Promise<Entries> {
  const topic = journalName(target);
  const to = await topicOffsets(admin, { name: topic, count: 1 }, "latest");
  const entries = new Map<string, unknown>();
  for await (const batch of batchesIn(client, { topic, from: [0], to }))
    for (const message of batch) entries.set(message.keyText()!, JSON.parse(message.valueText()!));
  return Object.fromEntries(entries) as Entries;
}
