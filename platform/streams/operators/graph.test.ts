import { describe, expect, test } from "vitest";
import {
  connectGraph,
  FilterRecords,
  type GraphNode,
  type NodeOutput,
  noHeaders,
  type Operator,
  type OperatorHost,
  PassThrough,
  VisitRecords,
} from "./index.ts";

const records: NodeOutput = { changes: "append" };

function node(name: string, parents: readonly string[], create: () => Operator): GraphNode<null> {
  return { name, parents, output: records, create };
}

const host: OperatorHost = {
  onDropped: () => {},
  onFailure: (_operator, error) => {
    throw error;
  },
};

test("each output finishes with everything behind it before the next one begins", () => {
  const seen: string[] = [];
  const visit = (name: string) => () => new VisitRecords((_key, value) => seen.push(`${name} ${value}`));
  const nodes = [
    node("source", [], () => new PassThrough()),
    node("a", ["source"], visit("a")),
    node("b", ["source"], visit("b")),
    node("under a", ["a"], visit("under a")),
  ];
  const source = connectGraph(nodes, null, host).get("source")!;
  source.onRecord("k", 1, 0, noHeaders);
  expect(seen).toEqual(["a 1", "under a 1", "b 1"]);
});

test("when the host continues after a failure, the record is left out only where it failed", () => {
  const seen: unknown[] = [];
  const failed: string[] = [];
  const failing = () =>
    new FilterRecords(() => {
      throw new Error("no");
    }, true);
  const nodes = [
    node("source", [], () => new PassThrough()),
    node("failing", ["source"], failing),
    node("fine", ["source"], () => new VisitRecords((_key, value) => seen.push(value))),
  ];
  const continuing = { ...host, onFailure: ({ name }: Operator) => void failed.push(name) };
  connectGraph(nodes, null, continuing).get("source")!.onRecord("k", 1, 0, noHeaders);
  expect({ seen, failed }).toEqual({ seen: [1], failed: ["failing"] });
});

describe("a node whose input does not fit is refused", () => {
  const source = node("source", [], () => new PassThrough());
  const table: GraphNode<null> = { ...source, name: "table", output: { ...records, changes: "upsert" } };
  const sink: GraphNode<null> = { ...source, name: "sink", output: null };

  test.each<[string, GraphNode<null>, string]>([
    ["records of a table", node("filter", ["table"], () => new PassThrough()), '"append", but table sends "upsert"'],
    [
      "old values that are not sent",
      { ...node("sum", ["table"], () => new PassThrough()), needs: "retract" },
      '"retract", but table sends "upsert"',
    ],
    ["an end", node("filter", ["sink"], () => new PassThrough()), "sink, which sends nothing"],
    ["a later node", node("filter", ["later"], () => new PassThrough()), "later, which does not stand before it"],
  ])("%s", (_what, last, message) => {
    expect(() => connectGraph([source, table, sink, last], null, host)).toThrow(message);
  });
});
