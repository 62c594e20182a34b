// Sums up the notices of a connector, job or query for the overview, the pipeline and the lists.
import { withoutUrlSecrets } from "@blumfeld/core/base";
import { withTexts } from "@blumfeld/service/notices";
import type { DataNotice, Fault } from "../../contract/index.ts";

const textCharsMax = 500;

/** The page gets no secret, not even of the user's own connector. */
export const shownNotices = (notices: readonly DataNotice[] = []): DataNotice[] =>
  notices.map((notice) => withTexts(notice, withoutUrlSecrets));

/** The oldest of those about missing data, or else the oldest. */
export const worstOf = (notices: readonly DataNotice[]): DataNotice | undefined =>
  notices.find(({ kind }) => kind !== "doubtful") ?? notices[0];

/** `who` stands first in the sentence, such as `connector orders`. Null if there are no notices. */
export function noticeFault(who: string, notices: readonly DataNotice[]): Fault | null {
  const worst = worstOf(notices);
  if (worst === undefined) return null;
  const line = worst.text.split("\n", 1)[0]!;
  const text = line.length > textCharsMax ? `${line.slice(0, textCharsMax)}…` : line;
  const count = notices.length === 1 ? "a notice" : `${notices.length} notices`;
  const level = worst.kind !== "doubtful" ? "problem" : "warning";
  return { level, label: `data ${worst.kind}`, text: `${who} has ${count}: ${text}` };
}
