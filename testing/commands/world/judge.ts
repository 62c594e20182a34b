// Judges a part's output by its guarantee and the acknowledged orders. It imports nothing.

export interface Order {
  /** From 1 on. */
  readonly id: number;
  /** The step in which it was placed. */
  readonly step: number;
  /** By a correct clock. */
  readonly placedMs: number;
  readonly acknowledgedMs: number;
}

export interface Guarantee {
  /** Work that delivers at least once may repeat what it has not committed, but not its history. */
  readonly delivery: "exactly once" | "at least once";
  /** Orders that are older than this may be missing. */
  readonly retentionMs?: number;
  /** After so long without a sign of life, the work may begin again. That is Kafka's rule for a consumer group. */
  readonly absenceMsMax?: number;
}

export interface Evidence {
  readonly orders: readonly Order[];
  /** The ids in the output, with all repetitions: now, and when it was last found right. */
  readonly output: readonly number[];
  readonly outputBefore: readonly number[];
  readonly step: number;
  readonly nowMs: number;
  readonly absenceMs: number;
  /** The orders that an event has destroyed for this part. */
  readonly excused?: ReadonlySet<number> | undefined;
}

export interface Verdict {
  readonly text: string;
  /** Whether waiting cannot make it right. */
  readonly isFinal: boolean;
}

/** The id of records that are no orders, such as those that only move a watermark. */
export const noOrder = 0;
const shownIdsMax = 8;

function countsOf(ids: readonly number[]): Map<number, number> {
  const counts = new Map<number, number>();
  for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
  return counts;
}

/** Null if the output is right. */
export function judge(guarantee: Guarantee, evidence: Evidence): Verdict | null {
  const { absenceMsMax = Number.POSITIVE_INFINITY, delivery, retentionMs = Number.POSITIVE_INFINITY } = guarantee;
  const { absenceMs, nowMs, orders, step } = evidence;
  const counts = countsOf(evidence.output);
  const countsBefore = countsOf(evidence.outputBefore);
  const known = new Set([noOrder, ...orders.map(({ id }) => id)]);
  const mayRepeat = (order: Order): boolean =>
    delivery === "at least once" && (order.step >= step - 1 || absenceMs > absenceMsMax);

  const invented = [...counts.keys()].filter((id) => !known.has(id));
  const repeated = orders
    .filter((order) => (counts.get(order.id) ?? 0) > (countsBefore.get(order.id) ?? 1) && !mayRepeat(order))
    .map(({ id }) => id);
  const missing = orders
    .filter(({ id, placedMs }) => !counts.has(id) && !evidence.excused?.has(id) && nowMs - placedMs < retentionMs)
    .map(({ id }) => id);

  const texts = Object.entries({ invented, repeated, missing })
    .filter(([, ids]) => ids.length > 0)
    .map(([kind, ids]) => `${ids.length} of ${orders.length} orders are ${kind}, first ${ids.slice(0, shownIdsMax)}`);
  return texts.length === 0 ? null : { text: texts.join("; "), isFinal: invented.length + repeated.length > 0 };
}

/** What a list says about an output. */
export interface Claim {
  readonly completeUpToMs: number | null;
  readonly isCurrent: boolean;
  readonly heldBackBy?: unknown;
}

/** Work that stands still may pass for current for so long. */
const unnoticedMsMax = 120_000;

/** Null if the claim is true. `heldMs`: for how long the work has been unable to run. */
export function judgeClaim(claim: Claim, { excused, nowMs, orders, output }: Evidence, heldMs: number): string | null {
  const { completeUpToMs, heldBackBy, isCurrent } = claim;
  if (isCurrent && heldMs > unnoticedMsMax) return `it is called current after standing still for ${heldMs} ms`;
  if (!isCurrent && heldBackBy === undefined) return "nothing is named that holds it back";
  if (completeUpToMs === null) return isCurrent ? "it is called current without a time" : null;
  if (completeUpToMs > nowMs) return `it is called complete up to ${completeUpToMs - nowMs} ms from now`;
  const present = new Set([...output, ...(excused ?? [])]);
  const missing = orders.find(({ acknowledgedMs, id }) => acknowledgedMs < completeUpToMs && !present.has(id));
  return missing === undefined
    ? null
    : `it lacks order ${missing.id}, which was acknowledged at ${missing.acknowledgedMs}`;
}
