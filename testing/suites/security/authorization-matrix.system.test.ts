// Tests which principals may do what: every request by every principal, thousands of combinations, compared with what Apache Kafka answered.
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readAnswers } from "./authorization/answer-file.ts";
import { type MatrixRow, matrixProperties, runMatrix } from "./authorization/matrix.ts";
import { matrixPlans } from "./authorization/plans.ts";

const cellCountMin = 12_000;

describe.each(matrixPlans.map((plan) => [plan.name, plan] as const))("%s", (_name, plan) => {
  const kafkas = readAnswers(plan);
  let broker: RunningBroker;
  let ours: ReadonlyMap<string, MatrixRow>;

  beforeAll(async () => {
    // Static voters change the answers to requests that add or remove voters. The Apache Kafka broker whose answers were recorded had static voters, so this
    // broker gets them too.
    const properties = { ...matrixProperties(plan), "controller.quorum.voters": "1@127.0.0.1:9093" };
    broker = await startBroker({ storage: "memory", port: 0, properties });
    ours = new Map((await runMatrix(broker.port, plan)).map((row) => [row.name, row]));
  });
  afterAll(() => broker.close());

  /** Returns the answers with the principals' names as keys, so that a failed comparison names the principal. */
  function byPrincipal({ answers }: MatrixRow): Record<string, string> {
    return Object.fromEntries(plan.principals.map(({ name }, at) => [name, answers[at] ?? "nothing"]));
  }

  test("every cell has an answer of Kafka's", () => {
    expect([...ours.keys()]).toEqual(kafkas.map(({ name }) => name));
    for (const { answers } of kafkas) expect(answers).toHaveLength(plan.principals.length);
  });

  test.each(kafkas.map((row) => [row.name, row] as const))("as Apache Kafka answers: %s", (name, row) => {
    expect(byPrincipal(ours.get(name)!)).toEqual(byPrincipal(row));
  });
});

test("there are thousands of cells", () => {
  const cells = matrixPlans.flatMap((plan) => readAnswers(plan).flatMap(({ answers }) => answers));
  expect(cells.length).toBeGreaterThanOrEqual(cellCountMin);
});
