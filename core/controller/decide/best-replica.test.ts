import { describe, expect, test } from "vitest";
import { bestAvailableReplica, completeReplica, type ReplicaLog, type ReplicaReport } from "./best-replica.ts";

const log = (lastEpoch: number, endOffset: number, more: Partial<ReplicaLog> = {}): ReplicaLog => ({
  lastEpoch,
  endOffset,
  isOverdue: false,
  ...more,
});
const wiped = log(-1, 0);
const overdue = { isOverdue: true };

/** The replicas 1, 2 and so on. */
const replicas = (reports: readonly ReplicaReport[], fenced: readonly number[] = []) => ({
  ids: reports.map((_, index) => index + 1),
  reportOf: (id: number) => reports[id - 1]!,
  mayLead: (id: number) => !fenced.includes(id),
});

describe("when no loss is accepted, and replica 1 was the last leader", () => {
  test.each<[string, ReplicaReport[], number[], number | null]>([
    ["the longest log leads", [wiped, log(0, 90), log(0, 100)], [], 3],
    ["a later epoch beats a longer log", [log(3, 100), log(4, 90), wiped], [], 2],
    ["a log that retention has emptied counts by its end", [log(3, 50), log(-1, 100), log(2, 120)], [], 2],
    ["such a log loses against a later end", [log(3, 150), log(-1, 100), wiped], [], 1],
    ["of equal logs, the first that can lead does", [log(0, 5), log(0, 5), log(0, 5)], [1], 2],
    ["the best log is awaited while its broker is fenced", [log(0, 5), log(0, 6), wiped], [2], null],
    ["a replica that has not reported is awaited", [log(0, 5), log(0, 5), "unknown"], [3], null],
    ["after the wait the last leader leads", [log(0, 5, overdue), log(0, 5), "unknown"], [3], 1],
    ["but not if another log is better", [log(0, 5, overdue), log(0, 6, overdue), "unknown"], [3], null],
    ["and not with an empty log", [{ ...wiped, ...overdue }, wiped, "unknown"], [3], null],
    ["the last leader is awaited without limit", ["unknown", log(0, 5, overdue), log(0, 5, overdue)], [1], null],
  ])("%s", (_, reports, fenced, leader) => {
    expect(completeReplica(replicas(reports, fenced), 1)).toBe(leader);
  });
});

describe("an unclean election", () => {
  test.each<[string, ReplicaReport[], number[], boolean, number | null]>([
    ["takes the best that can lead", [wiped, log(0, 5), log(0, 9)], [3], true, 2],
    ["waits for the report of a running broker", [log(0, 5), "unknown"], [], true, null],
    ["does not wait if there is no choice", [log(0, 5), "unknown"], [1], true, 2],
    ["does not wait for Apache Kafka", ["unsupported", "unsupported"], [], true, 1],
    ["prefers a known log if it cannot wait", ["unknown", log(0, 5)], [], false, 2],
    ["prefers an unknown log to an empty one", [wiped, "unsupported"], [], true, 2],
    ["needs a broker", [log(0, 5), log(0, 5)], [1, 2], false, null],
  ])("%s", (_, reports, fenced, waitsForReports, leader) => {
    expect(bestAvailableReplica(replicas(reports, fenced), waitsForReports)).toBe(leader);
  });
});
