// Says which log directories refuse producers, and when the others will. Each broker watches how fast its disks fill, so
// this needs no second sample. A disk that is not filling gets no finding.

import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { durationText } from "../base/duration-text.ts";
import type { LogDirState } from "./log-dir-states.ts";

const check = "disk space";
const dayMs = 86_400_000;
/** A disk that will be full within `warning` gets a warning. Beyond `shown`, the forecast says too little to be shown. */
const fullInMsMax = { warning: dayMs, shown: 30 * dayMs } as const;
const nextStep =
  "delete a topic or records, shorten retention.ms or retention.bytes of large topics, or enlarge the disk";

type Directory = Pick<LogDirState["results"][number], "logDir" | "isRefusingProducers" | "fullInMs">;

export function checkDiskSpace(states: readonly { brokerId: number; results: readonly Directory[] }[]): Finding[] {
  return states.flatMap(({ brokerId, results }) => results.flatMap((directory) => findingsOf(brokerId, directory)));
}

function findingsOf(brokerId: number, { fullInMs, isRefusingProducers, logDir }: Directory): Finding[] {
  const disk = `broker ${brokerId}: the disk of ${logDir}`;
  if (isRefusingProducers) return [problem(check, `${disk} is full, and producers are refused`, nextStep)];
  if (fullInMs < 0n || fullInMs > fullInMsMax.shown) return [];
  const text = `${disk} will be full in ${durationText(Number(fullInMs))} if it continues to fill at this rate`;
  return [fullInMs < fullInMsMax.warning ? warning(check, text, nextStep) : ok(check, text)];
}
