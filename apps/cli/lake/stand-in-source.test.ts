// What the next command does with the stopped source that a killed one has left.
import { expect, test, vi } from "vitest";
import { withFormerOfDatabase } from "./former-options.ts";
import { createStandIn, deleteIfStandIn, standInMark } from "./stand-in-source.ts";

const source = { name: "shop", config: { "topic.prefix": "shop" } };

test("only a stand-in that nobody has resumed is deleted", async () => {
  const call = vi.fn();
  const worker = { call } as never;
  await createStandIn(worker, source.name, source.config);
  const left = call.mock.calls[0]![2];
  expect(left).toMatchObject({ ...source, initial_state: "STOPPED" });
  expect(await deleteIfStandIn(worker, { ...source, tasks: [] })).toBe(false);
  expect(await deleteIfStandIn(worker, { ...left, tasks: [{}] })).toBe(false);
  expect(await deleteIfStandIn(worker, { ...left, tasks: [] })).toBe(true);
  expect(call.mock.calls.slice(1)).toEqual([["DELETE", "/connectors/shop"]]);
});

test("the real source does not inherit the mark", () => {
  expect(withFormerOfDatabase(source.config, { [standInMark]: "true" }, {})).toEqual(source.config);
});
