// Compares the cache with a simple model that decides again each time, on random principals, addresses, ACL changes and requests.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DecisionCache, decidedHostsMax, decidedNamesMax } from "./decision-cache.ts";

const principals = [{ name: "alice" }, { name: "bob" }];
const step = fc.oneof(
  fc.record({ kind: fc.constant("change" as const) }),
  fc.record({
    kind: fc.constant("ask" as const),
    principal: fc.constantFrom(...principals),
    host: fc.constantFrom("10.0.0.1", "10.0.0.2"),
    operation: fc.constantFrom(3, 4, 15),
    resourceType: fc.constantFrom(2, 3, 7),
    resourceName: fc.constantFrom("a", "b"),
  }),
);

test("it says what would be decided now", () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const cache = new DecisionCache();
      let rules = 0;
      for (const one of steps) {
        if (one.kind === "change") {
          rules++;
          cache.clear();
          continue;
        }
        const { host, operation, principal, resourceName, resourceType } = one;
        const text = `${principal.name} ${host} ${operation} ${resourceType} ${resourceName} ${rules}`;
        const isAllowed = [...text].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % 2 === 0;
        const known = cache.get(principal, host, operation, resourceType, resourceName);
        if (known === undefined) cache.set(principal, host, { operation, resourceType, resourceName, isAllowed });
        else expect(known).toBe(isAllowed);
      }
    }),
  );
});

test("names and addresses without end do not grow it without end", () => {
  const cache = new DecisionCache();
  const [principal] = principals;
  const about = { operation: 3, resourceType: 2, isAllowed: true };
  for (let at = 0; at <= decidedNamesMax; at++) cache.set(principal!, "one", { ...about, resourceName: `t${at}` });
  expect(cache.get(principal!, "one", 3, 2, "t0")).toBeUndefined();
  expect(cache.get(principal!, "one", 3, 2, `t${decidedNamesMax}`)).toBe(true);
  for (let at = 0; at < decidedHostsMax; at++) cache.set(principal!, `host${at}`, { ...about, resourceName: "t" });
  expect(cache.get(principal!, "one", 3, 2, `t${decidedNamesMax}`)).toBeUndefined();
});
