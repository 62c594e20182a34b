// Prepares notices for routes and metrics.
import { type NoticeInit, noticeKinds, type ShownNotice } from "./notice.ts";
import { boundedNotice, noticeCountMax } from "./notice-bounds.ts";

/** Makes a notice of each line that a task reports about itself. */
export function passingNotices(subject: string, report: string, sinceMs: number): ShownNotice[] {
  const lines = report.split("\n").filter((line) => line.trim() !== "");
  return lines.slice(0, noticeCountMax).map((text, at) => ({
    ...boundedNotice({ subject: at === 0 ? subject : `${subject}.${at + 1}`, kind: "doubtful", text }),
    sinceMs,
    isPassing: true,
  }));
}

/** Applies `change` to the parts of a notice that may quote a secret: its text and its command. */
export function withTexts<Given extends NoticeInit>(notice: Given, change: (text: string) => string): Given {
  const { repair, text } = notice;
  return { ...notice, text: change(text), ...(typeof repair === "string" && { repair: change(repair) }) };
}

/** Counts the notices of each kind. All kinds are always there, so that a metric falls to 0 instead of vanishing. */
export const countsByKind = (notices: readonly NoticeInit[]): [kind: NoticeInit["kind"], count: number][] =>
  noticeKinds.map((kind) => [kind, notices.filter((one) => one.kind === kind).length]);
