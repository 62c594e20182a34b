import { expect, test } from "vitest";
import { newAcl } from "./acl-text.ts";
import {
  belongsTo,
  checkTeam,
  emptyTeam,
  memberEntries,
  memberPrincipal,
  type Team,
  teamMarkers,
  teamsIn,
  topicsOf,
} from "./team.ts";

const team = (more: Partial<Team> = {}): Team => ({ ...emptyTeam("payments"), prefix: "pay-x", ...more });

test("teams are read back in the order of their names, but not one without a prefix", () => {
  const teams = [emptyTeam("books"), team({ ksqlServiceId: "own", members: ["User:ana"] })];
  const remains = teamMarkers(emptyTeam("gone")).filter(({ principal }) => !principal.startsWith("TeamPrefix"));
  expect(teamsIn([...remains, ...teams.toReversed().flatMap(teamMarkers)])).toEqual(teams);
});

test("a member is a user unless it has a type", () => {
  expect(["ana", "User:ana", "Group:ops"].map(memberPrincipal)).toEqual(["User:ana", "User:ana", "Group:ops"]);
});

test("a member gets each spelling of the prefix, and what the team uses of others", () => {
  const allow = (operation: "read" | "all" | "describe-configs", resource: string) =>
    newAcl(resource, { principal: "User:ana", host: "*", operation, permission: "allow" });
  const own = memberEntries(team(), "User:ana");
  for (const prefix of ["pay-x", "pay_x", "PAY-X", "PAY_X"])
    expect(own).toContainEqual(allow("all", `topic:${prefix}*`));
  const more = { hosts: ["db:5432"], folders: ["/data/a", "/data/b/"], reads: ["topic:orders", "table:shop.orders"] };
  expect(memberEntries(team(more), "User:ana").slice(own.length)).toEqual([
    allow("read", "host:db:5432"),
    allow("all", "file:/data/a/*"),
    allow("all", "file:/data/b/*"),
    allow("read", "topic:orders"),
    allow("read", "table:shop.orders"),
    allow("describe-configs", "topic:orders"),
  ]);
});

test("a resource belongs to a team by its prefix, and a table also in the namespace lake", () => {
  const own = ["topic:PAY_X_1", "topic:pay-x*", "table:pay_x.orders", "table:lake.pay_x_orders"];
  const others = ["topic:pay*", "topic:lake.pay-x", "table:lake.shop"];
  expect([...own, ...others].filter((resource) => belongsTo(team(), resource))).toEqual(own);
  expect(belongsTo(team({ prefix: "pay-" }), "topic:pay*")).toBe(false);
});

test("a service's topic does not become a team's", () => {
  const ofServices = [
    { resourceType: "topic", resourceName: "pay-x-log", patternType: "literal" },
    { resourceType: "group", resourceName: "pay-x-a", patternType: "literal" },
  ] as const;
  expect(topicsOf(team(), ["pay-x-a", "pay-x-log", "shop"], ofServices)).toEqual(["pay-x-a"]);
});

test.each<[Partial<Team>, string]>([
  [{ name: "a b" }, "'a b' cannot be a team's name or prefix"],
  [{ prefix: "_a" }, "'_a' cannot be a team's name or prefix"],
  [{ ksqlServiceId: "a b" }, "'a b' is not a valid service id"],
  [{ prefix: "la" }, "the prefix la overlaps with lake-, which"],
  [{ prefix: "sh" }, "the prefix sh overlaps with shop, the prefix of the team store"],
  [{ members: ["User:ana", "User:*"] }, "'User:*' cannot be a member"],
  [{ members: ["User:"] }, "'User:' cannot be a member"],
  [{ reads: ["topic:a*", "topic:*"] }, "topic:* cannot be shared"],
  [{ folders: [""] }, "a folder's path is empty"],
  [{ hosts: [""] }, "the host has no name"],
  [{ quotas: { request_percentage: 1, producer_byte_rate: 0 } }, "producer_byte_rate=0 is not a valid quota"],
  [{ quotas: { connection_creation_rate: 1 } }, "connection_creation_rate=1 is not a valid quota"],
])("a team with %j is refused", (more, message) => {
  expect(() => checkTeam(team(more), [team({ name: "store", prefix: "shop" })])).toThrow(message);
});
