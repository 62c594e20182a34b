// Says in a sentence why a group is behind. On the page, this sentence stands before all figures.
import type { Cause, GroupRow } from "../../../contract/index.ts";
import { count, rate } from "../../lib/numbers.ts";
import { duration } from "../../lib/time.ts";

/** How far a group is behind, such as `41 min behind`, or in records if no time is known. */
export function behindText(row: Pick<GroupRow, "behind" | "behindMs">): string {
  if (row.behind === null) return "not known yet";
  if (row.behind === 0) return "keeps up";
  return row.behindMs === null ? `${count(row.behind)} records behind` : `${duration(row.behindMs)} behind`;
}

/** Says why a group is behind, but not how far: for example `orders-7 has stood at offset 1,204,113 for 38 min`. */
export function causeText(cause: Cause, now: number): string {
  const since = (atMs: number | null): string => (atMs === null ? "" : ` for ${duration(now - atMs)}`);
  switch (cause.kind) {
    case "nobody":
      return cause.sinceMs === null ? "nobody is in the group" : `nobody has been in the group${since(cause.sinceMs)}`;
    case "rebalancing":
      return `its members rebalance often: the console has seen them rebalancing ${cause.times} times in ten minutes`;
    case "stuck":
      return `${cause.topic}-${cause.partition} has stood at offset ${count(cause.offset)}${since(cause.sinceMs)}${othersText(cause)}${cause.awaitsDatabase ? "; its worker waits for its database" : ""}`;
    case "transaction":
      return `an open transaction${cause.transactionalId === null ? "" : ` of ${cause.transactionalId}`} has held back ${cause.topic}-${cause.partition}${since(cause.sinceMs)}`;
    case "uneven":
      return `${cause.topic}-${cause.partition} has ${Math.round(cause.share * 100)} % of the lag`;
    case "member":
      return `the member ${cause.member} is slow, and has ${Math.round(cause.share * 100)} % of the lag`;
    case "slow":
      return cause.caughtUpMs === null
        ? `${rate(cause.written)} records a second are written and ${rate(cause.done)} are read: at this pace it never catches up`
        : `it reads ${rate(cause.done)} records a second while ${rate(cause.written)} are written, and catches up in ${duration(cause.caughtUpMs)}`;
  }
}

function othersText({ partitions, still }: Extract<Cause, { kind: "stuck" }>): string {
  if (partitions === 1) return "";
  if (still === 1) return "; the group gets on in its other partitions";
  return still === partitions
    ? `; the group gets on in none of its ${count(partitions)} partitions`
    : `, and so have ${count(still - 1)} of its other partitions`;
}

/** How serious it is that a group is behind: `bad` if one partition stands still or the group will never catch up, and `warn` for every other reason. */
export function causeLevel(row: GroupRow): "ok" | "warn" | "bad" {
  if (row.behind === null || row.behind === 0 || row.cause === null) return "ok";
  return row.cause.kind === "stuck" || (row.cause.kind === "slow" && row.cause.caughtUpMs === null) ? "bad" : "warn";
}
