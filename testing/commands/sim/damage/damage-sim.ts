// A simulated cluster whose disks hold wrong, outdated or no bytes. A committed record must survive as long as one disk
// has it, every replica must become whole again, and no node may report damage where there is none.
import { seededRandom } from "@blumfeld/core/base";
import { fileNames, metadataFolder } from "../../../support/replicas/stored-files.ts";
import type { ClusterNode } from "../cluster/cluster-node.ts";
import { type ClusterScenario, runClusterSeed } from "../cluster/cluster-sim.ts";
import { Accounts } from "../cluster/load/accounts.ts";
import { Copies } from "../cluster/load/copies.ts";
import { Orders } from "../cluster/load/orders.ts";
import { type EpisodeName, episodes } from "./episodes.ts";
import { directoryOf, Stage, scrubIntervalMs } from "./stage.ts";
import { Witnesses } from "./witnesses.ts";

/** Within seconds, each log has several segments with indexes, and the compacted ones have gaps. */
const settings = {
  "log.roll.ms": 2_500,
  "log.index.interval.bytes": 200,
  "log.cleaner.backoff.ms": 1_500,
  "log.retention.check.interval.ms": 1_000,
  "log.initial.task.delay.ms": 0,
  "log.segment.delete.delay.ms": 500,
  "replica.high.watermark.checkpoint.interval.ms": 1_000,
  "blumfeld.unclean.recovery.wait.ms": 300_000,
  "blumfeld.log.scrub.interval.ms": scrubIntervalMs,
  "blumfeld.log.scrub.bytes.per.second": 2 ** 28,
};

const agedSettings = {
  "metadata.log.segment.ms": 2_000,
  "metadata.log.max.snapshot.interval.ms": 2_000,
  "metadata.max.retention.bytes": 1,
};

const episodeNames = Object.keys(episodes) as EpisodeName[];
const fileEpisodes: readonly EpisodeName[] = ["bits flip", "every replica is damaged", "files are harmed at rest"];

const hasFirstSegment = (node: ClusterNode) =>
  fileNames(directoryOf(node), metadataFolder).includes("00000000000000000000.log");

export interface DamagePlan {
  readonly names: readonly EpisodeName[];
  /** Whether the nodes have deleted their first metadata segment before the first episode. */
  readonly isAged: boolean;
  readonly isDynamic: boolean;
  /** Whether programs copy records in transactions. Otherwise they write to a compacted topic. */
  readonly hasCopies: boolean;
}

/** The seeds take the episodes in turn. Damaged files follow, except in the runs without damage. */
function drawPlan(seed: number): DamagePlan {
  const random = seededRandom(seed);
  const first = episodeNames[seed % episodeNames.length]!;
  const second = first === "no damage" ? first : fileEpisodes[random.below(fileEpisodes.length)]!;
  return {
    names: [first, second],
    isAged: random.below(2) === 0,
    isDynamic: random.below(2) === 0,
    hasCopies: random.below(3) === 0,
  };
}

export function damageScenario({ hasCopies, isAged, isDynamic, names }: DamagePlan): ClusterScenario {
  let witnesses: Witnesses;
  return {
    nodeCount: 3,
    isDynamic,
    properties: { ...settings, ...(isAged && agedSettings) },
    compactsInternalTopics: true,
    lengthMs: 0,
    loads(clients) {
      witnesses = new Witnesses(clients);
      return [new Orders(clients), hasCopies ? new Copies(clients) : new Accounts(clients), witnesses];
    },
    plan() {},
    async drive(parts) {
      const stage = new Stage(parts, witnesses, isDynamic);
      await stage.pass(parts.world.between(3_000, 5_000));
      if (isAged)
        await stage.until(() => (parts.nodes.some(hasFirstSegment) ? "the first metadata segment stays" : null));
      await stage.untilWhole();
      for (const name of names) {
        parts.world.trace.add(`EPISODE ${name}`);
        await episodes[name](stage);
        await stage.done(witnesses.checkIdleGroup(), "reading a group's offsets");
        await stage.untilWhole();
        // Some damage shows only in comparison with what a node remembers, so the scrubber must have come by.
        await stage.pass(scrubIntervalMs);
        await stage.untilWhole();
        await stage.judgeReports();
      }
    },
  };
}

export const runDamageSeed = (seed: number, keepsTrace = false) =>
  runClusterSeed(seed, keepsTrace, damageScenario(drawPlan(seed)));
