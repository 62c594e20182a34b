import { expect, test } from "vitest";
import { comparableName, TeamNames, teamEntry, teamFactIn } from "./team-entries.ts";

const fact = { team: "payments", kind: "Member", value: "User:ana" };
const entry = { resourceType: "user", resourceName: "Team:payments", principal: "TeamMember:User:ana" };

test("a fact keeps the form in which clusters have stored it", () => {
  expect(teamEntry(fact)).toEqual({
    ...entry,
    patternType: "literal",
    host: "*",
    operation: "describe",
    permission: "allow",
  });
  expect(teamFactIn(entry)).toEqual(fact);
});

test.each([{ resourceType: "topic" }, { resourceName: "payments" }, { principal: "User:ana" }])(
  "an entry with %o says nothing about a team",
  (other) => expect(teamFactIn({ ...entry, ...other })).toBeNull(),
);

const teamNames = () =>
  new TeamNames(
    [
      fact,
      { team: "payments", kind: "Prefix", value: "pay-x" },
      { team: "payments", kind: "Host", value: "User:host" },
      { team: "shop", kind: "Prefix", value: "shop" },
      { team: "shop", kind: "Member", value: "User:ben" },
    ].map(teamEntry),
  );

test("a name belongs to a team in each spelling that the services make of it", () => {
  expect(comparableName("Pay-x.Y")).toBe("pay_x_y");
  for (const name of ["pay-x-orders", "PAY_X", "lake-pay.x", "CTAS_PAY_X_1"])
    expect(teamNames().teamOf(name)).toBe("payments");
  for (const name of ["pay", "payments", "user-ana"]) expect(teamNames().teamOf(name)).toBeNull();
});

test("a team's names are free only for its members", () => {
  const owners = ["User:ana", "User:ben", "User:host"].map((user) => teamNames().reservedBy("pay-x", user));
  expect(owners).toEqual([null, "payments", "payments"]);
  expect(teamNames().reservedBy("other", "User:ben")).toBeNull();
});
