import type { Acl } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { missingJobDenials, protectJobTopics } from "./topic-protection.ts";

const entry = (permission: Acl["permission"], resourceName: string, patternType = "literal") =>
  ({ principal: "User:ana", permission, resourceName, resourceType: "topic", patternType }) as Acl;
const exposedTo = (acls: Acl[]): string[] => [...new Set(missingJobDenials(acls).map(({ principal }) => principal))];
const old = entry("deny", "_secrets");
const limited = [old, entry("allow", "*")];

function parsed(text: string): Acl {
  const [principal, permission, resourceType, resourceName, patternType, operation, host] = text.split(" ");
  return { principal, permission, resourceType, resourceName, patternType, operation, host } as Acl;
}

/** Resolves with the entries that were created. */
async function protect(acls: readonly object[], error: Error | null = null): Promise<Acl[]> {
  const created: Acl[] = [];
  const admin = {
    describeAcls: async () => acls,
    async createAcls(wanted: readonly Acl[]) {
      created.push(...wanted);
      return wanted.map((acl) => ({ acl, error }));
    },
  };
  await protectJobTopics(admin as never, silentLogger);
  return created;
}

test("a wide permission that is kept from the older topics of services must be kept from these too", () => {
  expect(exposedTo([old, entry("allow", "*")])).toEqual(["User:ana"]);
  expect(exposedTo([old, entry("allow", "_", "prefixed")])).toEqual(["User:ana"]);
  expect(exposedTo([old, entry("allow", "*"), entry("deny", "_s", "prefixed")])).toEqual([]);
  expect(exposedTo([old, entry("allow", "_sql_jobs")])).toEqual([]);
  expect(exposedTo([old, entry("allow", "sales")])).toEqual([]);
  expect(exposedTo([entry("allow", "*")])).toEqual([]);
});

test("a gateway adds the denials that an earlier release could not know", async () => {
  const former = [
    "User:ana allow topic * literal all *",
    "User:ana deny topic _secrets literal write ::1",
    "User:ana deny topic _schemas literal write ::1",
    "User:ana deny topic salaries literal read *",
    "User:ana deny group schema-registry literal all *",
    "User:ana deny transactional-id schema- prefixed write *",
    "User:other deny topic _secrets literal all *",
    "User:ana allow group * literal all *",
    "User:ana allow transactional-id * literal all *",
  ].map(parsed);
  const created = await protect(former);
  expect(created.map((acl) => Object.values(acl).join(" "))).toEqual([
    "User:ana deny topic _sql_jobs literal write ::1",
    "User:ana deny topic _sql_checkpoints literal write ::1",
    "User:ana deny group _sql_gateways literal all *",
    "User:ana deny transactional-id _sql_ prefixed write *",
  ]);
  expect(await protect([...former, ...created])).toEqual([]);
});

test("a gateway that may not add them names the command", async () => {
  await expect(protect(limited, new Error("refused"))).rejects.toThrow(/^User:ana could read .* blum acl protect$/);
});

test("a gateway denies nothing to everybody", async () => {
  await expect(protect(limited.map((acl) => ({ ...acl, principal: "User:*" })))).rejects.toThrow("blum acl protect");
});

test.each([
  ["User:ana allow alter cluster", true],
  ["User:* allow all cluster", true],
  ["User:ana allow create-tokens user", true],
  ["User:other allow alter cluster", false],
  ["User:ana deny alter cluster", false],
  ["User:ana allow describe cluster", false],
  ["User:ana allow all topic", false],
])("with the entry %s, the user may be a gateway's: %s", async (text, isLeftAlone) => {
  const [principal, permission, operation, resourceType] = text.split(" ");
  const created = protect([...limited, { principal, permission, operation, resourceType, resourceName: "*" }]);
  if (isLeftAlone) await expect(created).rejects.toThrow("blum acl protect");
  else expect(await created).toHaveLength(2);
});

const everyTopic = "User:ana allow topic * literal all *";
const everyId = "User:ana allow transactional-id * literal write *";
const bothTopics = "_sql_jobs all, _sql_checkpoints all";

test.each([
  [["User:ana allow group * literal read *", everyId], "_sql_gateways all, _sql_ write"],
  [["User:ana allow group * literal describe *"], ""],
  [["User:* allow topic * literal all *"], bothTopics],
  [[everyTopic, "User:ana deny topic * literal delete *"], bothTopics],
  [[everyTopic, "User:ana deny topic _sql_ prefixed all ::1"], bothTopics],
  [[everyTopic, "User:ana deny group _sql_ prefixed all *"], bothTopics],
  [[everyTopic, "User:ana deny topic _sql_jobs literal all *"], "_sql_checkpoints all"],
  [[everyTopic, "User:ana allow topic _sql_notes literal all *"], bothTopics],
  [[everyTopic, "User:ana allow topic _sql_jobs literal read *"], "_sql_checkpoints all"],
  [[everyTopic, everyId, "User:ana allow topic _sql_ prefixed write *"], ""],
  [[everyId, "User:ana deny transactional-id _sql_ literal all *"], "_sql_ write"],
  [[everyId, "User:* deny transactional-id * literal all *"], ""],
])("a user who is denied the secrets and has %j lacks these denials: %s", (entries, wanted) => {
  const missing = missingJobDenials(["User:ana deny topic _secrets literal all *", ...entries].map(parsed));
  expect(missing.map(({ operation, resourceName }) => `${resourceName} ${operation}`).join(", ")).toBe(wanted);
});
