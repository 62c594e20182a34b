// What the commands of a recovery tell the person who runs them.
import { ok, problem } from "@blumfeld/core/base/findings";
import type { Output } from "@blumfeld/operations/freshness/freshness-findings";
import { expect, test } from "vitest";
import { workText } from "./restored-work.ts";
import { keptText } from "./run-reverse.ts";

test.each([
  ["orders", 1, true],
  ["mqtt-messages", 1, true],
  ["orders", 0, false],
  ["connect-offsets", 1, false],
  ["shop-totals-changelog", 1, false],
])("a reversal that has saved records of %s (%i) offers to send them: %s", (topic, recordCount, isOffered) => {
  const text = keptText([{ topic, recordCount, path: "saved.jsonl" }], {
    address: "127.0.0.1:9092",
    topics: new Map(),
  });
  expect([text.includes("blum produce"), text.includes("only inputs")]).toEqual([isOffered, isOffered]);
});

test("a restore's table counts only current work, and names problems and services that were not started", () => {
  const outputs: Output[] = [
    { kind: "job", name: "1f", title: "totals", freshness: { state: "current", isCurrent: true, completeUpToMs: 0 } },
    { kind: "connector", name: "sink", freshness: { state: "stalled", isCurrent: false, completeUpToMs: null } },
  ];
  const findings = [ok("notices", "all is well"), problem("freshness", "the database is away", null)];
  const text = workText({ findings, outputs }, ["ksql"]);
  expect(text).toMatch(/job +totals +current.*connector +sink +stalled.*database is away.*--with: ksql.*1 of 2/s);
  expect(text).not.toContain("all is well");
  expect(workText({ findings: [], outputs: [] }, [])).toBe(
    "The restore is done, and no connector, job or query runs.\n",
  );
});
