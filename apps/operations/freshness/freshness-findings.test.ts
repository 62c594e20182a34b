// The doctor's findings about outputs, and how the steps are fetched.

import { Readable } from "node:stream";
import { absentStep, type FreshnessState } from "@blumfeld/core/freshness";
import { takeOverCommand } from "@blumfeld/core/model";
import { expect, test, vi } from "vitest";
import { freshnessFindings, type Output } from "./freshness-findings.ts";
import { heldBackText } from "./freshness-words.ts";
import { pipelinesOf, stepsAt } from "./service-steps.ts";

function output(name: string, state: FreshnessState, completeUpToMs: number | null = null): Output {
  const heldBackBy = { kind: "job", name: "a", reason: "It waits." };
  const isCurrent = state === "current";
  return { kind: "job", name, freshness: { state, isCurrent, completeUpToMs, ...(!isCurrent && { heldBackBy }) } };
}

test("one finding names the step with the cause and all outputs behind it", () => {
  const outputs = [
    output("a", "stalled", 1500),
    output("b", "stalled"),
    output("c", "current", 9000),
    output("d", "current", 7000),
  ];
  expect(freshnessFindings(outputs, () => true).map(({ level, text }) => `${level}: ${text}`)).toEqual([
    "problem: the job a stands still (complete up to 1970-01-01T00:00:01Z), and holds back the job b. It waits.",
    "ok: 2 outputs are current, and complete up to 1970-01-01T00:00:07Z",
  ]);
  expect(freshnessFindings(outputs.slice(0, 1), () => true)).toEqual([]);
});

test.each([
  ["current", "ok"],
  ["starting", "warning"],
  ["unknown", "warning"],
  ["behind", "warning"],
  ["paused", "warning"],
  ["incomplete", "problem"],
  ["stalled", "problem"],
] as const)("an output that is %s has the level %s", (state, level) => {
  expect(freshnessFindings([output("a", state, 0)], () => false)).toMatchObject([{ level }]);
});

test("a silent service holds back every reader of a topic, and no source", () => {
  const source = absentStep("connector", "shop", { state: "starting", reason: "It is new." });
  const reader = { ...source, kind: "job", reads: ["orders"] };
  const pipelines = pipelinesOf([source, reader], [{ title: "ksqlDB server", error: new Error("refused") }], 0);
  expect(heldBackText(source, pipelines.of(source))).toBe("the connector shop is not proven current yet. It is new.");
  expect(heldBackText(reader, pipelines.of(reader))).toMatch(
    /^the job shop is held back by the ksqlDB server, .*refused$/,
  );
});

test("a finding names five outputs behind its step, and takes none of another kind for that step", () => {
  const findingsOf = (...outputs: Output[]) =>
    freshnessFindings(outputs, () => false).map(({ check, text }) => `${check}: ${text}`);
  expect(findingsOf(output("a", "behind"), output("b", "current", 0))).toEqual([
    "freshness: the job a is behind. It waits.",
    "freshness: 1 output is current, and complete up to 1970-01-01T00:00:00Z",
  ]);
  const queries = [..."abcdef"].map((name) => ({ ...output(name, "behind", 0), kind: "query" }));
  expect(findingsOf(...queries)[0]).toMatch(/the job a is behind, and holds back the query a .* and 1 more\./);
});

test.each([
  ["localhost:1", "http://localhost:1"],
  ["https://localhost:1/", "https://localhost:1"],
])("the service at %s has no steps if it lacks the route, and any other refusal is an error", async (url, origin) => {
  const steps = [absentStep("job", "a", { state: "paused", reason: "It is paused." })];
  const fetch = vi.fn();
  const stepsWith = (status: number) => {
    const body = Readable.from([Buffer.from(JSON.stringify({ nowMs: 0, steps }))]);
    fetch.mockResolvedValue({ status, body });
    return stepsAt({ url, fetch, headers: { name: "value" } }, { wallMs: () => 0, monotonicMs: () => 0 });
  };
  expect(await stepsWith(200)).toEqual(steps);
  expect(fetch.mock.calls).toMatchObject([[`${origin}/blumfeld/v1/freshness`, { headers: { name: "value" } }]]);
  expect(await stepsWith(404)).toEqual([]);
  await expect(stepsWith(401)).rejects.toThrow("it has responded with 401");
});

test("nobody is told to resume work that a rehearsal holds back", () => {
  const paused = output("a", "paused");
  const heldBackBy = { kind: "job", name: "a", reason: `Run ${takeOverCommand}.` };
  const rehearsed = { ...paused, freshness: { ...paused.freshness, heldBackBy } };
  expect(freshnessFindings([paused, rehearsed], () => false)).toMatchObject([
    { nextStep: expect.stringContaining("resume it") },
    { nextStep: expect.stringContaining("leave it") },
  ]);
});
