// Tests that names and settings in the YAML file for `blum plan` and `blum apply` keep their text, even if they look like numbers.
import { expect, test } from "vitest";
import { parseDesiredState } from "./desired-state.ts";

test("names and settings that look like numbers keep every digit", () => {
  const state = parseDesiredState(
    `topics:
  007: { partitions: 06, configs: { retention.ms: 9223372036854775807, follower.version: 3.10, segment.bytes: 1e9 } }
  1.10: absent
quotas:
  - { user: 0042, producer_byte_rate: 1e6, request_percentage: 50.0 }`,
    "cluster.yaml",
  );
  const configs = { "retention.ms": "9223372036854775807", "follower.version": "3.10", "segment.bytes": "1000000000" };
  expect([...state.topics]).toEqual([
    ["007", { partitions: 6, configs }],
    ["1.10", "absent"],
  ]);
  const values = { producer_byte_rate: 1_000_000, request_percentage: 50 };
  expect(state.quotas).toEqual([{ entity: { user: "0042" }, values }]);
});

test("a number of partitions is still a number", () => {
  for (const text of ["1.5", "0", "six", "true"])
    expect(() => parseDesiredState(`topics: { orders: { partitions: ${text} } }`, "cluster.yaml")).toThrow(
      "not a number of 1 or more",
    );
});
