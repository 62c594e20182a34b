// Compares what ordinary consumers read from the two clusters, and with what the source's clients were told.
import { Consumer } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { keyOf, partitionsOf } from "@blumfeld/standby/base";
import { InvariantBroken } from "../world.ts";
import { group, orders, payments, type Shop, transactionOf } from "./shop.ts";
import type { LoggedRecord, Site, Sites } from "./sites.ts";

export const lineOf = ({ offset, partition, timestamp, value }: LoggedRecord): string =>
  `${partition}@${offset} ${timestamp} ${value}`;

export function must(isTrue: boolean, problem: string): void {
  if (!isTrue) throw new InvariantBroken(problem);
}

/** The first of `some` that is not among `all` at the same offset. */
export function firstStranger(some: readonly LoggedRecord[], all: readonly LoggedRecord[]): string | undefined {
  const lines = new Set(all.map(lineOf));
  return some.map(lineOf).find((line) => !lines.has(line));
}

export async function offsetsOf(
  sites: Sites,
  site: Site,
  topic: string,
  spec: "start" | "end" | "stable",
): Promise<Map<string, number>> {
  const cluster = await sites.connect(site);
  const found = cluster.topics.get(topic);
  const offsets = await cluster.allOffsets(found === undefined ? [] : partitionsOf(found), spec);
  await cluster.close();
  return new Map([...offsets].map(([item, offset]) => [keyOf(item), offset] as const).sort());
}

export async function groupOffsets(sites: Sites, site: Site, topic = orders): Promise<Map<number, number>> {
  const cluster = await sites.connect(site);
  const offsets = await cluster.admin.listGroupOffsets(group);
  await cluster.close();
  return new Map(
    offsets
      .filter((one) => one.topic === topic)
      .map(({ offset, partition }) => [partition, offset] as const)
      .sort(),
  );
}

/** Describes the first difference between the clusters' offsets; null if there is none. */
export async function unequalOffsets(sites: Sites, topics: readonly string[]): Promise<string | null> {
  const pairs: [string, unknown, unknown][] = [
    ["the group's offsets", [...(await groupOffsets(sites, sites.east))], [...(await groupOffsets(sites, sites.west))]],
  ];
  for (const topic of topics)
    for (const spec of ["start", "end", "stable"] as const)
      pairs.push([
        `the ${spec} offsets`,
        [...(await offsetsOf(sites, sites.east, topic, spec))],
        [...(await offsetsOf(sites, sites.west, topic, spec))],
      ]);
  const unequal = pairs.find(([, east, west]) => JSON.stringify(east) !== JSON.stringify(west));
  return unequal === undefined
    ? null
    : `${unequal[0]} are ${JSON.stringify(unequal[1])} in the east and ${JSON.stringify(unequal[2])} in the west`;
}

export async function requireEqual(sites: Sites, topics: readonly string[]): Promise<void> {
  const unequal = await unequalOffsets(sites, topics);
  must(unequal === null, String(unequal));
  for (const topic of topics)
    for (const level of ["read_committed", "read_uncommitted"] as const) {
      const east = await sites.read(sites.east, topic, level);
      const west = await sites.read(sites.west, topic, level);
      const stranger = firstStranger(east, west) ?? firstStranger(west, east);
      must(stranger === undefined, `only one cluster has ${stranger} in ${topic} with ${level}`);
    }
}

/** The standby may lack the last records of each partition, but no others. */
export function requirePrefix(topic: string, copy: readonly LoggedRecord[], source: readonly LoggedRecord[]): void {
  const ends = new Map(copy.map(({ offset, partition }) => [partition, offset]));
  const starts = new Map(source.toReversed().map(({ offset, partition }) => [partition, offset]));
  const covered = source.filter(({ offset, partition }) => offset <= (ends.get(partition) ?? -1));
  const kept = copy.filter(({ offset, partition }) => offset >= (starts.get(partition) ?? 0));
  const stranger = firstStranger(kept, source) ?? firstStranger(covered, copy);
  must(stranger === undefined, `the copy of ${topic} differs from its source at ${stranger}`);
}

/** A consumer that keeps running has positions with the source's leader epochs. It must go on without a reset. */
export async function requireSeamless(
  sites: Sites,
  ends: ReadonlyMap<string, number>,
  leaderEpoch: number,
  expectedCount: number,
): Promise<void> {
  const consumer = new Consumer({ ...sites.optionsOf(sites.west), autoOffsetReset: "none" });
  consumer.assign(
    [...ends.values()].map((offset, partition) => ({ topic: orders, partition, startAt: { offset, leaderEpoch } })),
  );
  let count = 0;
  for await (const batch of consumer.batches({ until: "end" })) count += [...batch].length;
  await consumer.close();
  must(
    count === expectedCount,
    `a consumer that continues in the standby has read ${count} records, not ${expectedCount}`,
  );
}

export function requireWhole(payments: readonly LoggedRecord[], copy: string): void {
  for (const [id, records] of groupBy(payments, ({ value }) => transactionOf(value).id))
    must(records.length === transactionOf(records[0]?.value ?? "").size, `${copy} has only a part of ${id}`);
}

export interface RestoredMoment {
  readonly atMs: number;
  /** The backup had reported, before that moment, that it had everything up to this time. */
  readonly completeMs: number;
  /** Whether nothing was written any more, so that everything must be there. */
  readonly isFinal: boolean;
  readonly suffix: string;
}

export async function judgeRestore(
  sites: Sites,
  shop: Shop,
  source: ReadonlyMap<string, readonly LoggedRecord[]>,
  moment: RestoredMoment,
): Promise<void> {
  const { atMs, completeMs, isFinal, suffix } = moment;
  const ofOrders = await sites.read(sites.west, orders + suffix, "read_committed");
  const ofPayments = await sites.read(sites.west, payments + suffix, "read_committed");
  requirePrefix(orders + suffix, ofOrders, source.get(orders) ?? []);
  const stranger = firstStranger(ofPayments, source.get(payments) ?? []);
  must(stranger === undefined, `the restore has ${stranger}, which the source has not committed`);
  const restored = new Set(ofOrders.map(({ value }) => value));
  for (const [value, { ackedMs, sentMs }] of shop.orders) {
    must(!restored.has(value) || sentMs <= atMs, `the restore has ${value}, which was sent after its moment`);
    must(
      restored.has(value) || ackedMs === null || ackedMs >= completeMs,
      `the restore as of ${atMs} lacks ${value}, acknowledged at ${ackedMs}, though it was complete at ${completeMs}`,
    );
  }
  requireWhole(ofPayments, "the restore");
  for (const { id } of ofPayments.map(({ value }) => transactionOf(value))) {
    must((shop.commits.get(id)?.sentMs ?? 0) <= atMs, `the restore has ${id}, which was committed after its moment`);
  }
  const lacking = isFinal ? firstStranger(source.get(payments) ?? [], ofPayments) : undefined;
  must(lacking === undefined, `the restore lacks ${lacking}`);
  const ends = await offsetsOf(sites, sites.west, payments + suffix, "end");
  must(
    String([...ends]) === String([...(await offsetsOf(sites, sites.west, payments + suffix, "stable"))]),
    "a restored transaction is open",
  );
  const orderEnds = [...(await offsetsOf(sites, sites.west, orders + suffix, "end")).values()];
  for (const [partition, offset] of await groupOffsets(sites, sites.west, orders + suffix))
    must(offset <= (orderEnds[partition] ?? 0), `the restored group is beyond the end of partition ${partition}`);
}
