// A rehearsal may look at what its original has made in a database, but not remove it.
import { expect, test, vi } from "vitest";
import type { Declare, RestHandler } from "./route.ts";
import { declareTraces } from "./traces.ts";

test.each([
  ["DELETE", true, []],
  ["DELETE", false, ["remove"]],
  ["GET", true, ["list"]],
])("%s of a source's traces, in a rehearsal: %s", async (method, isRehearsal, actions) => {
  const handlers = new Map<string, RestHandler>();
  const declare: Declare = (verb, _path, _rule, handler) => void handlers.set(verb, handler);
  const traces = vi.fn();
  const worker = { config: { connectors: new Map([["shop", { target: "STOPPED" }]]) } };
  declareTraces(declare, { isRehearsal, worker, forwarding: null, verifier: async () => ({ traces }) } as never);
  const response = handlers.get(method)!({ params: { connector: "shop" } } as never);
  if (actions.length === 0) await expect(response).rejects.toThrow("is a rehearsal");
  else await response;
  expect(traces.mock.calls.map(([, action]) => action)).toEqual(actions);
});
