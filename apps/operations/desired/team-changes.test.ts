import type { Admin } from "@blumfeld/client";
import { expect, test } from "vitest";
import { emptyTeam, type Team } from "../access/team.ts";
import { AccessAdmin } from "../access/test-support/access-admin.ts";
import { differences, teamChanges } from "./team-changes.ts";

const plan = ({ admin }: AccessAdmin, wanted: Record<string, Partial<Team> | "absent">) =>
  teamChanges(admin, new Map(Object.entries(wanted)));

test("a file without teams needs no ACLs", async () => {
  expect(await teamChanges({} as Admin, new Map())).toEqual([]);
});

test("a new team may take the prefix of a deleted one, and what the file does not name stays", async () => {
  const cluster = new AccessAdmin();
  await cluster.setTeam("old");
  await cluster.setTeam("shop", { prefix: "s", members: ["User:ana"], hosts: ["db"] });
  const wanted = { new: { prefix: "old" }, shop: { members: ["User:ben"] }, old: "absent", bare: {} } as const;
  const changes = await plan(cluster, wanted);
  expect(changes).toMatchObject([
    { action: "delete", kind: "team", name: "old", details: [] },
    { action: "create", name: "new", details: ["prefix new → old"] },
    { action: "change", name: "shop", details: ["+User:ben", "-User:ana"] },
    { action: "create", name: "bare", details: [] },
  ]);
  for (const change of changes) await change.make(cluster.admin);
  expect(cluster.teams).toMatchObject([{ name: "bare" }, { prefix: "old" }, { members: ["User:ben"], hosts: ["db"] }]);
  expect(await plan(cluster, wanted)).toEqual([]);
});

test("a new quota and a missing entry are changes", async () => {
  const cluster = new AccessAdmin();
  await cluster.setTeam("shop", { members: ["User:ana"] });
  expect(await plan(cluster, { shop: { quotas: { request_percentage: 5 } } })).toMatchObject([
    { details: ["+request_percentage=5"] },
  ]);
  cluster.acls.pop();
  expect(await plan(cluster, { shop: {} })).toMatchObject([{ details: ["1 of its ACLs are missing"] }]);
});

test("a team that cannot exist beside an earlier one is an obstacle, but a bug is not", async () => {
  const cluster = new AccessAdmin();
  const [, second] = await plan(cluster, { shop: {}, shopping: {} });
  expect(second).toMatchObject({
    kind: "team",
    name: "shopping",
    obstacle: expect.stringMatching(/overlaps.*; choose another/),
  });
  await expect(second?.make(cluster.admin)).rejects.toThrow("overlaps");
  await expect(plan(cluster, { shop: { members: undefined } })).rejects.toThrow(TypeError);
});

test("differences name each part of a team", () => {
  const before = { ...emptyTeam("shop"), hosts: ["db"], members: ["User:ana"] };
  const after = { ...before, ksqlServiceId: "own", hosts: [], folders: ["/data"], reads: ["topic:a"] };
  expect(differences(before, after)).toEqual(["ksqlServiceId default_ → own", "+folder:/data", "+topic:a", "-host:db"]);
});
