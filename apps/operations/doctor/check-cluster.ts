// Runs all checks of `blum doctor` that need nothing but the cluster itself. The web console shows them too.

import type { Admin } from "@blumfeld/client";
import { type Finding, problem, warning } from "@blumfeld/core/base/findings";
import { systemClock } from "@blumfeld/host/process";
import type { SampleOptions } from "../diagnosis/sampling.ts";
import { checkDisks, checkListeners } from "./brokers.ts";
import { checkBucket } from "./bucket.ts";
import { checkCompaction } from "./compaction.ts";
import { checkPeers, checkPublishedPorts } from "./connections.ts";
import { checkCoordinators } from "./coordinators.ts";
import { checkCopies } from "./copies.ts";
import { checkCpu } from "./cpu.ts";
import { checkDamage, unaskedControllers } from "./damage.ts";
import { checkDeadLetters } from "./dead-letters.ts";
import { checkDelayedTopics } from "./delayed-topics.ts";
import { checkDemoted } from "./demoted.ts";
import { checkDiskSpace } from "./disk-space.ts";
import { checkExposure } from "./exposure.ts";
import { askLogDirStates } from "./log-dir-states.ts";
import { askQuorum, checkClock, checkControllerHosts, checkFeatures, checkQuorum } from "./metadata.ts";
import { checkTransactions, lookAtPartitions } from "./partitions.ts";
import { checkShareLosses } from "./share-losses.ts";
import { checkSqlJobs } from "./sql-jobs.ts";
import { checkTiering } from "./tiering.ts";
import { checkGroups, checkHotTopics } from "./traffic.ts";

export interface CheckOptions extends SampleOptions {
  /** Whether the brokers list their bucket now. Not for checks that repeat, because the store charges for it. */
  readonly auditsBucket?: boolean;
  /** Gives the topics that running services have named as their own, besides those with default names. */
  readonly serviceTopics?: () => Promise<readonly string[]>;
}

/** `bootstrap`: the address that was used to reach the cluster. */
export async function checkCluster(
  admin: Admin,
  bootstrap: string,
  options: CheckOptions = { sampleMs: 0 },
): Promise<Finding[]> {
  // This check takes the most round trips, so it begins first.
  const groups = guarded("groups", () => checkGroups(admin, options));
  const cluster = await admin.describeCluster({ includeFencedBrokers: true });
  const partitions = guarded("replicas", () => lookAtPartitions(admin, cluster.nodes));
  const quorum = guarded("quorum", () => askQuorum(admin));
  const logDirs = askLogDirStates(admin, cluster);
  const brokerIds = cluster.nodes.map(({ nodeId }) => nodeId);
  const lists = await Promise.all([
    guarded("listeners", () => checkListeners(admin, cluster, bootstrap)),
    quorum.then((answer) =>
      Array.isArray(answer)
        ? answer
        : [...checkQuorum(answer), ...checkControllerHosts(answer, cluster.nodes), ...checkClock(answer)],
    ),
    guarded("disks", () => checkDisks(admin)),
    guarded("damage", () => checkDamage(admin, systemClock.wallMs())),
    quorum.then((answer) => (Array.isArray(answer) ? [] : unaskedControllers(answer.quorum, brokerIds))),
    checkDemoted(
      admin,
      cluster.nodes.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId),
    ),
    logDirs.then(checkPeers),
    logDirs.then(checkPublishedPorts),
    logDirs.then(checkDiskSpace),
    logDirs.then(checkCompaction),
    logDirs.then(checkCpu),
    guarded("bucket", () => checkBucket(admin, cluster, options)),
    guarded("tiering", () => checkTiering(admin, options, options.auditsBucket === true)),
    partitions.then((seen) => (Array.isArray(seen) ? seen : seen.replicas)),
    partitions.then((seen) =>
      Array.isArray(seen) ? [] : guarded("transactions", () => checkTransactions(admin, seen)),
    ),
    guarded("coordinators", () => checkCoordinators(admin, cluster.nodes)),
    guarded("features", () => checkFeatures(admin)),
    partitions.then((seen) =>
      Array.isArray(seen) ? [] : guarded("hot topics", () => checkHotTopics(admin, seen, options)),
    ),
    partitions.then((seen) =>
      Array.isArray(seen) ? [] : guarded("dead letters", () => checkDeadLetters(admin, seen.led, systemClock.wallMs())),
    ),
    partitions.then((seen) => (Array.isArray(seen) ? [] : checkDelayedTopics(admin, seen.delayed ?? []))),
    guarded("protection", async () => checkExposure(admin, await options.serviceTopics?.())),
    guarded("standbys and backups", () => checkCopies(admin)),
    guarded("share groups", async () => checkShareLosses(admin, await logDirs)),
    guarded("SQL jobs", () => checkSqlJobs(admin)),
    groups,
  ]);
  // A hot partition may be found for its topic, and again for each group that it holds up.
  // Two checks may forecast the same disk, with slightly different times.
  const keyOf = ({ check, text }: Finding): string => `${check} ${text.replace(/ will be full in .*/, "")}`;
  return [...new Map(lists.flat().map((one) => [keyOf(one), one])).values()];
}

/** If a check throws an error, returns the error as a finding, so that the other checks still run. */
async function guarded<Result>(check: string, look: () => Promise<Result>): Promise<Result | [Finding]> {
  try {
    return await look();
  } catch (error) {
    const { code, message, nextStep } = error as Error & { readonly code?: unknown; readonly nextStep?: string };
    // That a user may not look says nothing about the cluster's health.
    const finding = code === "CLUSTER_AUTHORIZATION_FAILED" ? warning : problem;
    return [
      finding(
        check,
        `could not be checked: ${message}`,
        nextStep ?? "try again; check whether this user is allowed to ask",
      ),
    ];
  }
}
