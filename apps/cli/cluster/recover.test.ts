import type { RecoveryReport } from "blumfeld";
import { expect, test } from "vitest";
import { recoveryText } from "./recover.ts";

const folder = { path: "/data/t", endOffset: 10, sizeBytes: 1 };
const report: RecoveryReport = {
  mode: "rebuild",
  clusterId: "ID",
  nodeId: 1,
  quorum: "static",
  metadata: { endOffset: 9, epoch: 2, writtenMs: 0 },
  partitions: [
    ...[0, 1, 2, 4].map((partition) => ({ topic: "t", partition, outcome: "leads" as const, folder })),
    { topic: "t", partition: 3, outcome: "lost", folder: null },
  ],
  losses: ["Some."],
  nextSteps: ["Start."],
  kept: [],
  executed: false,
};

test("a topic has a row for each result, and the text ends with what to do", () => {
  expect(recoveryText(report)).toMatch(
    /t +0-2,4 +40 +4 B +kept.*\nt +3 +0 +0 B +LOST.*Would be lost:\n {2}- Some.*Add --yes/s,
  );
  expect(recoveryText({ ...report, executed: true, kept: ["/old"] })).toMatch(
    /\/old\n\nNext steps:\n {2}1\. Start\.\n$/,
  );
  expect(recoveryText({ ...report, partitions: [], losses: [], nextSteps: [] })).toMatch(
    /instead\)\n\nThere is nothing to adopt/,
  );
});
