// The text that `blum cluster scrub` prints.
import type { Finding } from "@blumfeld/core/base/findings";
import { durationText } from "@blumfeld/operations/base/duration-text";
import {
  type BrokerDamage,
  type BrokerRange,
  type DamageSurvey,
  isUnreadable,
  offsetsText,
  partitionOf,
  rangesOf,
} from "@blumfeld/operations/damage/damage-survey";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import { plainText } from "@blumfeld/terminal/plain-text";
import { type Column, textTable } from "@blumfeld/terminal/text-table";
import { findingLine } from "../diagnosis/sample-output.ts";

const rangeColumns: readonly Column<BrokerRange>[] = [
  { title: "PARTITION", cell: partitionOf },
  { title: "BROKER", align: "right", cell: ({ brokerId }) => brokerId },
  { title: "OFFSETS", cell: offsetsText },
  { title: "STATE", cell: ({ state }) => state },
];
const detailColumn: Column<BrokerRange> = { title: "DETAIL", cell: ({ detail }) => detail };

export const uncheckedText = ({ unchecked }: DamageSurvey): string =>
  unchecked.map(({ brokerId, reason }) => `broker ${brokerId} was not checked: ${plainText(reason)}\n`).join("");

/** `isChecked`: whether this command has asked for the brokers' latest check. */
export function surveyText(
  survey: DamageSurvey,
  findings: readonly Finding[],
  { isChecked, nowMs }: { readonly isChecked: boolean; readonly nowMs: number },
): string {
  if (survey.brokers.length === 0) return uncheckedText(survey);
  const ago = (timeMs: number | null): string =>
    timeMs === null ? "none yet" : `${durationText(Math.max(0, nowMs - timeMs))} ago`;
  const checked = ({ checkedBytes, isScrubbing, totalBytes }: BrokerDamage): string => {
    if (isScrubbing) return `${bytesText(checkedBytes)} of ${bytesText(totalBytes)}`;
    return isChecked ? bytesText(checkedBytes) : "-";
  };
  const brokerColumns: Column<BrokerDamage>[] = [
    { title: "BROKER", align: "right", cell: ({ brokerId }) => brokerId },
    { title: "CHECKED NOW", align: "right", cell: checked },
    { title: "LAST FULL PASS", cell: ({ lastPassMs }) => ago(lastPassMs) },
    { title: "DAMAGED RANGES", align: "right", cell: ({ ranges }) => ranges.filter(isUnreadable).length },
  ];
  const ranges = rangesOf(survey);
  const blocks = [
    textTable(brokerColumns, survey.brokers),
    ranges.length === 0
      ? "These brokers know of no damage.\n"
      : textTable([...rangeColumns, { title: "SINCE", cell: ({ sinceMs }) => ago(sinceMs) }, detailColumn], ranges),
    findings.map(findingLine).join(""),
    uncheckedText(survey),
  ];
  return blocks.filter(Boolean).join("\n");
}

export function previewText(ranges: readonly BrokerRange[]): string {
  return `${textTable([...rangeColumns, detailColumn], ranges)}
Giving these offsets up cannot be undone. Readers pass over them without an error. In a compacted topic, such as those
of groups and services, their keys fall back to earlier values or vanish.
Nothing was changed; add --yes to give them up.
`;
}

export function givenUpText(ranges: readonly BrokerRange[]): string {
  const offsets = [...new Set(ranges.map(offsetsText))].join(", ");
  return `Readers of ${partitionOf(ranges[0]!)} no longer stop at offsets ${offsets}.\n`;
}
