// Sends every transaction request in every state of a transaction, and compares the answers with Apache Kafka's.
import { startCluster } from "blumfeld";
import { beforeAll, describe, expect, test } from "vitest";
import { readAnswers } from "./answer-file.ts";
import { type Matrix, matrixProperties, runMatrix, stoppedNode } from "./matrix.ts";

const cellCountMin = 600;
const kafkas = readAnswers();
let ours: Matrix;

beforeAll(async () => {
  await using cluster = await startCluster({ brokers: 3, properties: matrixProperties });
  const [stopped, ...others] = [...cluster.nodes].sort((one) => (one.nodeId === stoppedNode ? -1 : 1));
  const ports = others.map(({ bootstrap }) => Number(bootstrap.split(":")[1]));
  ours = await runMatrix(ports, () => stopped!.stop());
});

describe.each([...kafkas])("a transaction that is %s", (situation, rows) => {
  test.each(rows.map((row) => [row.request, row.answers] as const))("%s", (request, answers) => {
    expect(ours.get(situation)?.find((row) => row.request === request)?.answers).toEqual(answers);
  });
});

test("hundreds of cells have an answer of Kafka's, and all are asked", () => {
  const cells = [...kafkas.values()].flat().flatMap(({ answers }) => Object.values(answers));
  expect(cells.length).toBeGreaterThanOrEqual(cellCountMin);
  expect(cells).not.toContain("");
  const names = (matrix: Matrix) => [...matrix].map(([name, rows]) => [name, rows.map(({ request }) => request)]);
  expect(names(ours)).toEqual(names(kafkas));
});
