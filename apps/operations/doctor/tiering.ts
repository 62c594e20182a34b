// Checks who owns the bucket, whether tiering works, and whether objects are missing. A cluster without a bucket gets no
// finding.
import type { Admin } from "@blumfeld/client";
import { someOf, sum } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import type { SampleOptions } from "../diagnosis/sampling.ts";
import { describeTiering, type TieringState } from "../tiering/tiering-state.ts";
import { fillingDisks } from "./bucket.ts";

const check = "tiering";
const gapsShownMax = 10;
const repairStore = "check the store, its permissions, and the rsm.config settings of the broker";

/** What fails and what to do, by the broker's name for the task. */
const tasks: Readonly<Record<string, readonly [what: string, nextStep: string]>> = {
  round: [
    "cannot copy or expire the tiered segments of",
    `${repairStore}; until then the segments stay on the disk, which fills up`,
  ],
  metadata: ["cannot read which segments are tiered of", "look at the replicas of that topic, and at the broker's log"],
  removal: ["cannot delete the tiered segments of the deleted", repairStore],
  read: ["has failed to read the tiered records of", repairStore],
  audit: ["cannot list or restore the tiered segments of", repairStore],
};

/** `auditsBucket`: whether the brokers list the bucket for this check, which the store charges for. */
export async function checkTiering(admin: Admin, options: SampleOptions, auditsBucket: boolean): Promise<Finding[]> {
  const { errors, states } = await describeTiering(admin, auditsBucket);
  const findings = [...tieringFindings(states), ...(auditsBucket ? unauditedFindings(errors) : [])];
  const isStalled = ({ failures, refusal }: TieringState): boolean =>
    refusal !== null || failures.some(({ task }) => task === "round" || task === "metadata");
  return states.some(isStalled) && options.sampleMs > 0
    ? [...findings, ...(await fillingDisks(admin, options))]
    : findings;
}

/** Without this, a user with few permissions would take the doctor's silence for a sound bucket. */
function unauditedFindings(errors: readonly string[]): Finding[] {
  if (errors.length === 0) return [];
  const text = `a bucket, if there is one, was not checked on ${someOf(errors)}`;
  return [warning(check, text, "ask again as a user with the Describe permission on the cluster")];
}

function tieringFindings(states: readonly TieringState[]): Finding[] {
  const [first] = states;
  if (first === undefined) return [];
  const found = [...refusalFindings(states), ...states.flatMap(failureFindings), ...gapFindings(states)];
  if (found.length > 0) return found;
  const unaudited = sum(states, ({ unauditedCount }) => unauditedCount);
  const rest = unaudited === 0 ? "" : `; ${unaudited} partitions are still being compared with it`;
  return [ok(check, `no failure or missing object is known in ${first.place}${rest}`)];
}

function refusalFindings(states: readonly TieringState[]): Finding[] {
  const nextStep = states.some(({ refusal }) => refusal === null)
    ? "the other brokers confirm it within a minute if they can reach the same bucket; compare their rsm.config settings"
    : "that is right for a trial of a backup; if this cluster replaces the owner, run `blum tier take-over`";
  return states.flatMap(({ brokerId, place, refusal }) =>
    refusal === null
      ? []
      : problem(check, `broker ${brokerId} has the bucket ${place} read-only, because ${refusal}`, nextStep),
  );
}

function failureFindings({ brokerId, failures }: TieringState): Finding[] {
  return failures.flatMap(({ error, partitions, task }) => {
    const known = tasks[task];
    // A failed read is reported for a while, although the next may have worked.
    const finding = task === "read" ? warning : problem;
    if (known !== undefined)
      return finding(check, `broker ${brokerId} ${known[0]} ${someOf(partitions)}: ${error}`, known[1]);
    const isTold = failures.some((other) => other.task !== task && other.error === error);
    return isTold ? [] : problem(check, `broker ${brokerId} cannot use the bucket: ${error}`, repairStore);
  });
}

function gapFindings(states: readonly TieringState[]): Finding[] {
  const gaps = states.flatMap((state) => state.gaps);
  const findings = gaps
    .slice(0, gapsShownMax)
    .map(({ endOffset, object, partition, segmentCount, startOffset, topic }) =>
      problem(
        check,
        `${topic}-${partition}: the offsets ${startOffset} to ${endOffset - 1} are missing in the bucket, and consumers stop there: ${object}${segmentCount > 1 ? ` and ${segmentCount - 1} more` : ""}`,
        `restore the objects, and check the bucket's lifecycle rules; \`blum tier skip ${topic}\` gives the records up`,
      ),
    );
  const more = [...new Set(gaps.slice(gapsShownMax).map(({ partition, topic }) => `${topic}-${partition}`))];
  if (more.length === 0) return findings;
  return [
    ...findings,
    warning(check, `more is missing in the bucket: ${someOf(more)}`, "`blum tier skip` lists every gap"),
  ];
}
