import { expect, test } from "vitest";
import { layOut } from "./graph-layout.ts";

const graph = (...edges: string[]) => {
  const pairs = edges.map((edge) => ({ from: edge[0] ?? "", to: edge[1] ?? "" }));
  return layOut([...new Set(edges.join(""))], pairs, 40, 10);
};

test("a node stands to the right of everything that leads to it, and a source directly before its reader", () => {
  const { places } = graph("ab", "bc", "ac", "dc");
  expect([..."abcd"].map((id) => places.get(id)!.column)).toEqual([0, 1, 2, 1]);
});

test("a chain is straight, and a node stands in the middle of those that it leads to", () => {
  const { height, places } = graph("ab", "bc", "bd", "be", "cf");
  expect([..."abcdef"].map((id) => places.get(id)!.y)).toEqual([70, 70, 20, 70, 120, 20]);
  expect(height).toBe(140);
});

test("in any graph, with circles too, no node lies on another node or on an edge", () => {
  let seed = 1;
  const letter = (): string => {
    seed = (seed * 48_271) % 2_147_483_647;
    return "abcdefghijklmn"[seed % 14]!;
  };
  for (let round = 0; round < 100; round++) {
    const { places, routes } = graph(...Array.from({ length: 1 + (round % 25) }, () => letter() + letter()));
    const all = [...places.values(), ...routes.flatMap((route) => route.slice(1, -1))];
    const isOverlapping = [...places.values()].some((node) =>
      all.some((other, at) => {
        const distanceMin = at < places.size ? 49 : 29;
        return other !== node && other.column === node.column && Math.abs(other.y - node.y) < distanceMin;
      }),
    );
    expect(isOverlapping).toBe(false);
  }
});
