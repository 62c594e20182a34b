// What a worker says about a connector as a step of a pipeline.
import { Evidence } from "@blumfeld/core/freshness";
import { expect, test } from "vitest";
import { waitingText } from "../client/waiting.ts";
import { type ConnectorFacts, connectorSteps, joinedStep } from "./connector-steps.ts";

const tasks = [new Evidence({ wallMs: () => 0 }).report()];
const facts = (more: Partial<ConnectorFacts>): ConnectorFacts => ({
  name: "shop",
  config: {},
  target: "STARTED",
  isSink: false,
  statuses: [],
  usedTopics: [],
  notices: [],
  tasks,
  canProve: true,
  hide: (text) => text.replace("secret", "…"),
  ...more,
});
const step = (more: Partial<ConnectorFacts> = {}) => connectorSteps([facts(more)])[0]!;

test("the topics come from the settings or from the workers, whichever is more reliable", () => {
  const steps = connectorSteps([
    facts({ isSink: true, config: { topics: "db.a, dbx", "topics.regex": " " }, usedTopics: ["former"] }),
    facts({ isSink: true, config: { "topics.regex": "db.*" }, usedTopics: ["db.a", "db.b"] }),
    facts({ config: { topics: "remote", topic: "named" }, usedTopics: ["routed"] }),
    facts({ config: { "topic.prefix": "db" } }),
    facts({ config: { "kafka.topic": "named" } }),
  ]);
  const texts = steps.map(({ reads, writes }) => `${reads} > ${writes}`);
  expect(texts).toEqual(["db.a,dbx > ", "db.a,db.b > ", " > routed", " > db.a,db.b", " > named"]);
});

test.each<[Partial<ConnectorFacts>, object | null]>([
  [{ statuses: [{ state: "RUNNING", trace: "The task was restarted" }] }, null],
  [{ target: "STOPPED" }, { state: "paused", reason: "It is stopped." }],
  [{ statuses: [{ state: "FAILED", trace: "bad secret\n at" }] }, { state: "stalled", reason: "It has failed: bad …" }],
  [
    { statuses: [{ state: "RUNNING", trace: `${waitingText}: secret` }] },
    { state: "stalled", reason: `${waitingText}: …` },
  ],
  [
    { missingSource: "db", name: "lake-db" },
    { state: "stalled", reason: expect.stringContaining("connector db") },
  ],
  [{ missingSource: "db" }, { state: "unknown", reason: expect.stringContaining("connector db") }],
  [
    { notices: [{ subject: "diverged:orders-0", kind: "doubtful", text: "", sinceMs: 0 }] },
    { state: "stalled", reason: "It waits until its notice diverged:orders-0 is dismissed." },
  ],
  [{ canProve: false }, { state: "unknown", reason: expect.any(String) }],
])("the obstacle of %j", (more, obstacle) => expect(step(more).obstacle).toEqual(obstacle));

test("a notice about missing data is a loss of its table's topic, or else of all", () => {
  const notice = { subject: "gap", kind: "missing", text: "", sinceMs: 0 } as const;
  const notices = [
    { ...notice, table: "a" },
    { ...notice, table: "routed" },
    notice,
    { ...notice, kind: "doubtful" as const },
  ];
  const { losses } = step({ notices, usedTopics: ["db.a", "db.aa"] });
  expect(losses.map(({ topics }) => topics)).toEqual([["db.a"], null, null]);
});

test("the evidence of several workers counts only if no task is missing", () => {
  const others = [step(), step({ name: "other" })];
  expect(joinedStep(step(), others, 2)).toMatchObject({ tasks: [{}, {}], obstacle: null });
  expect(joinedStep(step(), others, 3, "older")).toMatchObject({ tasks: [], obstacle: { state: "unknown" } });
  expect(joinedStep(step(), others, 3)).toMatchObject({ tasks: [], obstacle: { state: "behind" } });
  expect(joinedStep(step(), [step({ canProve: false })], 2).obstacle?.state).toBe("unknown");
});

test("a joined step has the evidence of each worker", () => {
  const others = [new Evidence({ wallMs: () => 7 }).report()];
  const joined = joinedStep(step({ config: { topic: "named" } }), [step({ tasks: others })], 2);
  expect(joined).toMatchObject({ kind: "connector", stageCount: 1, writes: ["named"], tasks: [...tasks, ...others] });
});
