import { expect, test } from "vitest";
import type { NamedAcl } from "./platform-resources.ts";
import { denialsAgainst, missingDenials } from "./protecting-denials.ts";
import type { ServiceResource } from "./service-resources.ts";

const jobs = { resourceType: "topic", resourceName: "_jobs", patternType: "literal" } as const;
const denial: NamedAcl = { ...jobs, principal: "User:app", host: "*", operation: "write", permission: "deny" };

test.each<[Partial<NamedAcl>, Partial<ServiceResource>, string[]]>([
  [{ resourceName: "*" }, {}, ["write"]],
  [{ operation: "read" }, {}, ["all"]],
  [{ operation: "read" }, { isReadable: true }, []],
  [{ operation: "all" }, { isReadable: true }, ["write", "create", "delete", "alter", "alter-configs"]],
  [{ permission: "deny" }, {}, []],
  [{ resourceType: "group" }, {}, []],
  [{ resourceName: "_jobs-1" }, {}, []],
  [{ resourceName: "_jobs-1" }, { patternType: "prefixed" }, ["write"]],
  [{ resourceName: "orders" }, { patternType: "prefixed" }, []],
])("the grant %j on the resource %j needs the denials %j", (grant, own, operations) => {
  const resource = { ...jobs, ...own };
  expect(denialsAgainst([{ ...denial, permission: "allow", ...grant }], "User:app", resource)).toEqual(
    operations.map((operation) => ({ ...denial, patternType: resource.patternType, operation })),
  );
});

test.each<[Partial<NamedAcl>, Partial<NamedAcl>, boolean]>([
  [{}, {}, true],
  [{ principal: "User:*", operation: "all" }, { host: "127.0.0.1" }, true],
  [{ resourceName: "*" }, { patternType: "prefixed" }, true],
  [{ resourceName: "_", patternType: "prefixed" }, { patternType: "prefixed" }, true],
  [{}, { patternType: "prefixed" }, false],
  [{}, { operation: "all" }, false],
  [{ host: "127.0.0.1" }, {}, false],
  [{ principal: "User:other" }, {}, false],
  [{ permission: "allow" }, {}, false],
  [{ resourceType: "group" }, {}, false],
  [{ resourceName: "orders" }, {}, false],
])("whether the entry %j implies the denial %j is %s", (present, changes, isImplied) => {
  const wanted = { ...denial, ...changes };
  expect(missingDenials([{ ...denial, ...present }], [wanted, wanted])).toEqual(isImplied ? [] : [wanted]);
});
