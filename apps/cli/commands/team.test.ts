// Runs `blum team` against ACLs and quotas in memory.
import { KafkaError } from "@blumfeld/client";
import { AccessAdmin } from "@blumfeld/operations/access/test-support/access-admin";
import { processIo } from "@blumfeld/terminal/io";
import { beforeEach, expect, test } from "vitest";
import { createTeamCommand } from "./team.ts";

let cluster: AccessAdmin;

beforeEach(() => {
  cluster = new AccessAdmin();
});

async function team(line: string) {
  let out = "";
  const notes: string[] = [];
  const io = { ...processIo, out: (text: string) => (out += text), error: (text: string) => notes.push(text.trim()) };
  const command = createTeamCommand(io, (_io, _flags, work) => work(cluster.admin));
  for (const each of [command, ...command.commands]) each.exitOverride().configureOutput({ writeErr: io.error });
  await command.parseAsync(line.split(" "), { from: "user" });
  return { notes, out };
}

const notesOf = async (line: string) => (await team(line)).notes;
const jsonOf = async (line: string) => JSON.parse((await team(`${line} --json`)).out);

test("each option sets its part of a team, and an update keeps the other parts", async () => {
  await team(
    "create payments --prefix pay --members ana,ben --members ana --hosts db --folders /data --reads topic:a " +
      "--quotas produce=5 --ksql-service-id own",
  );
  const payments = {
    name: "payments",
    prefix: "pay",
    members: ["User:ana", "User:ben"],
    hosts: ["db"],
    folders: ["/data"],
    reads: ["topic:a"],
    quotas: { producer_byte_rate: 5 },
    ksqlServiceId: "own",
  };
  expect(await jsonOf("list")).toEqual({ teams: [payments] });
  expect((await jsonOf("create books --prefix b")).changes).toEqual(["prefix books → b"]);
  expect(await jsonOf("update payments")).toEqual({ team: payments, changes: [] });
  const lines = (await team("list")).out.trim().split("\n");
  expect(lines.map((line) => line.split(/ {2,}/))).toEqual([
    ["TEAM", "NAMES", "MEMBERS", "ALSO USES", "QUOTAS"],
    ["books", "b*", "-", "-", "-"],
    ["payments", "pay*", "ana, ben", "topic:a, db, /data", "producer_byte_rate=5"],
  ]);
});

test("members come and go, and a deleted team leaves no entry", async () => {
  expect((await team("create shop --prefix s --members ana")).out).toMatch(/shop +s\* +ana/);
  expect((await jsonOf("add shop ben cem dan")).changes).toEqual(["+User:ben", "+User:cem", "+User:dan"]);
  expect(await notesOf("remove shop ana cem")).toEqual([expect.stringContaining("runs as User:ana or User:cem stops")]);
  expect(await notesOf("remove shop dan")).toHaveLength(1);
  await expect(team("remove shop ben ana")).rejects.toThrow("does not have User:ana");
  expect(cluster.teams).toMatchObject([{ members: ["User:ben"] }]);
  expect(await jsonOf("delete shop")).toEqual({ name: "shop", deleted: true });
  expect([cluster.acls, (await team("list")).out]).toEqual([[], expect.stringContaining("there is no team")]);
});

test("a team shares only its own topics and tables, and is told of a topic that does not exist", async () => {
  await team("create shop");
  await team("create books");
  cluster.topics = ["shop-a"];
  expect(await notesOf("share shop shop-b --with books")).toEqual(["topic:shop-b does not exist yet."]);
  for (const resource of ["shop-a", "table:shop.c"])
    expect(await notesOf(`share shop ${resource} --with books`)).toEqual([]);
  await team("unshare shop shop-b --with books");
  expect(cluster.teams.map(({ reads }) => reads)).toEqual([["table:shop.c", "topic:shop-a"], []]);
  await expect(team("share shop other --with books")).rejects.toThrow("topic:other does not belong to the team shop");
});

test("a wrong name is refused with the next step", async () => {
  await expect(team("delete shop")).rejects.toMatchObject({ nextStep: "create it with blum team create" });
  await team("create shop --prefix s");
  await team("create books");
  await expect(team("create shop")).rejects.toThrow("exists already");
  await expect(team("update s")).rejects.toMatchObject({ nextStep: "the teams are books, shop" });
});

test("the notes name existing topics, protected ones and users without a password, each once", async () => {
  cluster.topics = ["audit-log", "audit-2026", "orders"];
  cluster.users = ["ana"];
  expect(await notesOf("create review --prefix audit --members ana,ben,Group:ops")).toEqual([
    expect.stringContaining("topic:audit-log"),
    "These topics exist already, and belong to the team now: audit-2026.",
    "User:ben has no password yet: blum user set ben",
  ]);
  expect(await notesOf("update review")).toEqual([]);
  expect(await notesOf("add review cem")).toContain("User:cem has no password yet: blum user set cem");
});

test("a note names a quota that was set by hand and is replaced, but no other", async () => {
  await team("create books --members ben --quotas produce=1");
  await team("create games --members ana");
  cluster.quotas.push(
    { entity: { user: "ana", clientId: "app" }, values: { producer_byte_rate: 9 } },
    { entity: { user: "ana" }, values: { producer_byte_rate: 1, consumer_byte_rate: 2, request_percentage: 3 } },
  );
  expect(await notesOf("create shop --members ana --quotas produce=5,fetch=2")).toEqual([
    "This replaces the quota producer_byte_rate=1 that was set for User:ana alone.",
  ]);
  expect(await notesOf("update shop --quotas produce=6")).toEqual([]);
});

test.each([
  ["SECURITY_DISABLED", "this cluster has no authorizer"],
  ["CLUSTER_AUTHORIZATION_FAILED", "which this user may not see or change"],
  ["REQUEST_TIMED_OUT", "the broker's words"],
] as const)("%s is reported as: %s", async (code, message) => {
  cluster.admin.describeAcls = () =>
    Promise.reject(new KafkaError({ code, message: "the broker's words", retriable: false }));
  await expect(team("list")).rejects.toThrow(message);
});
