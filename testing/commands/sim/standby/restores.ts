// The restores with which each run of the standby's simulation ends, and their comparison with the source.
import { KafkaError } from "@blumfeld/client";
import { mebibyte } from "@blumfeld/core/base";
import { iterateBatches } from "@blumfeld/core/model";
import { verifyBackup } from "@blumfeld/standby/backup";
import { markerOf, partitionsOf } from "@blumfeld/standby/base";
import { interruptedRestores, planRestore, restore, restoreTargets } from "@blumfeld/standby/restore";
import { inexactRemark } from "@blumfeld/standby/restore/transaction-cut.ts";
import type { Copiers } from "./copiers.ts";
import { invoices, judgeInvoices } from "./invoices.ts";
import { orders, payments, type Shop } from "./shop.ts";
import type { Daemon, LoggedRecord, Sites } from "./sites.ts";
import { groupOffsets, judgeRestore, must } from "./verdicts.ts";

/** Ends the backup once it has caught up, and restores it to three random moments, to its end and into a commit. */
export async function judgeBackup(
  sites: Sites,
  copiers: Copiers,
  shop: Shop,
  backup: Daemon,
  source: ReadonlyMap<string, LoggedRecord[]>,
): Promise<void> {
  const quietMs = sites.wallMs;
  await sites.until(60_000, () =>
    (copiers.backupCompleteMs ?? 0) > quietMs + 4_000 ? null : "the backup has not caught up",
  );
  backup.end();
  const verified = await verifyBackup(sites.storeOf(sites.judge));
  must(
    verified.every(({ damageCount }) => damageCount === 0),
    `the backup is damaged: ${verified.flatMap(({ damages }) => damages)}`,
  );
  const oldestMs = verified[0]?.firstCheckpointMs ?? 0;
  const claims = copiers.claims.filter(({ atMs }) => atMs >= oldestMs);
  for (const suffix of ["-a", "-b", "-c"]) {
    const claim = sites.world.pick(claims);
    if (claim === undefined) break;
    const atMs = claim.atMs + sites.world.between(0, 500);
    await restoreExactly(sites, suffix, atMs);
    await judgeRestore(sites, shop, source, { atMs, completeMs: claim.completeMs, isFinal: false, suffix });
  }
  await restoreExactly(sites, "-last", null);
  await judgeRestore(sites, shop, source, {
    atMs: sites.wallMs,
    completeMs: sites.wallMs,
    isFinal: true,
    suffix: "-last",
  });
  const restored = await groupOffsets(sites, sites.west, `${orders}-last`);
  const original = await groupOffsets(sites, sites.east);
  must(
    String([...restored]) === String([...original]),
    `the group's offsets are ${[...restored]} after the restore, not ${[...original]}`,
  );
  const claimAt = (atMs: number) => claims.findLast((claim) => claim.atMs <= atMs);
  const atMs = sites.world.pick((await momentsInsideCommits(sites)).filter((moment) => claimAt(moment) !== undefined));
  if (atMs === undefined) return;
  await restoreExactly(sites, "-commit", atMs);
  await judgeRestore(sites, shop, source, {
    atMs,
    completeMs: claimAt(atMs)!.completeMs,
    isFinal: false,
    suffix: "-commit",
  });
}

/** A producer's commit markers that are closer to each other than this mostly belong to one transaction. */
const markerSpreadMs = 20;

/** The moments at which only some partitions had a transaction's marker. Chance hardly ever hits one. */
async function momentsInsideCommits(sites: Sites): Promise<number[]> {
  const east = await sites.connect(sites.east);
  const topic = east.topics.get(payments)!;
  const positions = partitionsOf(topic).map((place) => ({
    ...place,
    topicId: topic.id,
    offset: 0,
    bytesMax: mebibyte,
  }));
  const markers: { producerId: number; atMs: number }[] = [];
  for (const fetched of (await east.fetch(positions)).values()) {
    // A partition whose leader is changing only offers no moments.
    if (fetched instanceof KafkaError) continue;
    for (const batch of iterateBatches(fetched.records))
      if (markerOf(batch) === "commit") markers.push({ producerId: batch.producerId, atMs: batch.maxTimestamp });
  }
  return markers
    .filter(({ atMs, producerId }) =>
      markers.some(
        (later) => later.producerId === producerId && later.atMs > atMs && later.atMs < atMs + markerSpreadMs,
      ),
    )
    .map(({ atMs }) => atMs);
}

/** Restores, and requires the invoices to agree with their offset, unless the restore has said that they may not. */
async function restoreExactly(sites: Sites, suffix: string, atMs: number | null): Promise<void> {
  if ((await restoreAs(sites, suffix, atMs)).includes(inexactRemark)) return;
  const difference = await judgeInvoices(sites, sites.west, orders, suffix);
  must(difference === null, `after the restore as of ${atMs}, ${difference}`);
}

/**
 * Restores the shop's topics into the west, with a suffix on their names, and returns the remarks. A null time means the
 * backup's end.
 */
export async function restoreAs(sites: Sites, suffix: string, atMs: number | null): Promise<readonly string[]> {
  let remarks: readonly string[] = [];
  await sites.runCommand(`restore as ${suffix} at ${atMs}`, async (process) => {
    const target = await sites.connect(sites.west, process);
    const begun = (await interruptedRestores(target)).get(orders + suffix);
    if (begun === undefined && target.topics.has(orders + suffix)) return;
    const store = sites.storeOf(process);
    const plan = await planRestore(store, {
      topics: [orders, payments, invoices],
      atMs: begun?.atMs ?? atMs,
      within: begun?.within,
      acceptsLoss: false,
    });
    remarks = plan.remarks;
    await restore(store, target, plan, await restoreTargets(target, plan, (name) => name + suffix), {
      acceptsLoss: false,
    });
  });
  return remarks;
}
