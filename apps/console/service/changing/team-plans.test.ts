import { AccessAdmin } from "@blumfeld/operations/access/test-support/access-admin";
import { expect, test } from "vitest";
import type { Asked } from "../requests/router.ts";
import { info, type Planned, warning } from "./planned.ts";
import { planDeleteTeam, planSetTeam } from "./team-plans.ts";

const row = { name: "review", prefix: "audit", members: ["ana", "ben"], hosts: ["db"], folders: [], reads: [] };
const hidden = { quotas: { producer_byte_rate: 5 }, ksqlServiceId: "own" };

const planSet = ({ admin }: AccessAdmin, team: unknown, isNew: boolean) =>
  planSetTeam({ view: { admin } } as Asked, { kind: "team.set", team: team as typeof row, isNew });
const planDelete = ({ admin }: AccessAdmin, name: string) =>
  planDeleteTeam({ view: { admin } } as Asked, { kind: "team.delete", name });

async function applied(plan: Planned): Promise<unknown[]> {
  const texts: unknown[] = [];
  for await (const line of plan.apply({} as Asked)) texts.push("text" in line ? line.text : line);
  return texts;
}

test("the plan for a new team names the topics that it gets, and those that it does not", async () => {
  const cluster = new AccessAdmin();
  await cluster.setTeam("shop");
  cluster.topics = ["audit-2026", "audit-log", "orders"];
  const plan = await planSet(cluster, row, true);
  expect(plan.sheet).toMatchObject({
    effects: [
      warning("These topics exist already, and become the team's: audit-2026."),
      warning(expect.stringContaining("topic:audit-log")),
      info(expect.stringContaining("that begin with audit.")),
      ...["prefix review → audit", "+User:ana", "+User:ben", "+host:db"].map(info),
    ],
    commands: ["blum team create review --prefix audit --members User:ana,User:ben --hosts db"],
    undo: "blum team delete review",
  });
  expect(plan.audited).toEqual(["Create the team review: prefix review → audit, +User:ana, +User:ben, +host:db"]);
  expect(await applied(plan)).toEqual(["review", "The team review has the prefix audit."]);
  expect(cluster.teams[0]).toMatchObject({ ...row, members: ["User:ana", "User:ben"] });
  await expect(planSet(cluster, row, true)).rejects.toThrow("exists already");
});

test("a change keeps what the console does not show, and its commands also name the empty lists", async () => {
  const cluster = new AccessAdmin();
  cluster.topics = ["audit-2026"];
  await cluster.setTeam("review", { prefix: "audit", ...hidden });
  const plan = await planSet(cluster, { ...row, members: [], hosts: [], reads: ["topic:a"], quotas: {} }, false);
  expect(plan.sheet).toMatchObject({
    title: "Change the team review",
    effects: [{ level: "info" }, info("+topic:a")],
    commands: ["blum team update review --prefix audit --members '' --hosts '' --folders '' --reads topic:a"],
    undo: "blum team update review --prefix audit --members '' --hosts '' --folders '' --reads ''",
  });
  await applied(plan);
  expect(cluster.teams).toMatchObject([{ reads: ["topic:a"], ...hidden }]);
});

test.each([null, { ...row, name: 1 }, { ...row, prefix: 1 }, { ...row, hosts: "db" }, { ...row, reads: [1] }])(
  "%j is no team",
  (team) => expect(planSet(new AccessAdmin(), team, true)).rejects.toThrow("a team needs a name"),
);

test("the command that undoes a deletion brings the whole team back", async () => {
  const cluster = new AccessAdmin();
  await cluster.setTeam("books");
  await cluster.setTeam("shop", { prefix: "s", members: ["User:ana", "User:ben"], ...hidden });
  const plan = await planDelete(cluster, "shop");
  expect(plan.sheet).toMatchObject({
    effects: [warning(expect.stringMatching(/^User:ana, User:ben lose/)), { level: "info" }],
    commands: ["blum team delete shop"],
    undo: "blum team create shop --prefix s --members User:ana,User:ben --quotas producer_byte_rate=5 --ksql-service-id own",
  });
  expect(await applied(plan)).toEqual(["shop", "The team shop is deleted."]);
  await expect(planDelete(cluster, "shop")).rejects.toThrow("the team shop does not exist");
  expect((await planDelete(cluster, "books")).sheet.effects[0]?.text).toMatch(/^Its members lose/);
});
