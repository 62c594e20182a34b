import fc from "fast-check";
import { expect, test } from "vitest";
import { allTopics, isSelected, matches, unmatched } from "./selection.ts";

test("a pattern matches what its regular expression does", () => {
  const textOf = (letters: string) => fc.string({ unit: fc.constantFrom(...letters), maxLength: 6 });
  const agrees = (pattern: string, name: string) =>
    matches(pattern, name) === new RegExp(`^${pattern.replaceAll("*", ".*")}$`).test(name);
  fc.assert(fc.property(textOf("ab*"), textOf("ab"), agrees), { numRuns: 2_000 });
});

test("a cluster's own topics are never selected, and the registry's is unless it is excluded", () => {
  const names = ["a", "b", "_schemas", "__consumer_offsets", "_standby", "_balancer"];
  const selected = (selection = allTopics) => names.filter((name) => isSelected(selection, name));
  expect(selected()).toEqual(["a", "b", "_schemas"]);
  expect(selected({ topics: ["a", "c"], excluded: [] })).toEqual(["a", "_schemas"]);
  expect(selected({ topics: ["*"], excluded: ["_s*", "a"] })).toEqual(["b"]);
  expect(unmatched(["a", "c*"], names)).toEqual(["c*"]);
});
