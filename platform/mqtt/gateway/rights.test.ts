// Tests in virtual time whose session a client may have, and what rights by topic name let it do.

import { disconnect, publish, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { PacketClient } from "@blumfeld/testing/support/mqtt/packet-client.ts";
import { SimulatedCluster } from "@blumfeld/testing/support/mqtt/simulated-cluster.ts";
import { expect, test } from "vitest";
import { reason } from "../packets/reason-codes.ts";
import type { NameRules } from "../topics/name-rights.ts";
import type { ClientUser, Groups } from "./ports.ts";

type Changes = { -readonly [Name in keyof ClientUser]?: ClientUser[Name] };

function started(changes: Readonly<Record<string, Changes>>, groups?: Groups) {
  const userOf = (name: string | null): ClientUser => {
    const usual: ClientUser = { name: name!, allows: (_, all) => all.map(() => true), use: () => 0 };
    return Object.assign(changes[name!] ?? {}, { ...usual, ...changes[name!] });
  };
  const cluster = new SimulatedCluster(1, { userOf, ...(groups && { groups }) });
  for (const name of ["one", "other"]) cluster.start(name);
  cluster.clock.run(2_000);
  const open = (username: string, fields: object = {}, gateway = "one") =>
    PacketClient.open(cluster, gateway, { username, password: "", ...fields });
  const send = (topic: string, retain = false) =>
    open("backend")[0].exchange(publish(5, { topic, payload: topic, qos: 1, packetId: 1, retain }));
  return { cluster, open, send };
}

const only = (filter: string): NameRules => {
  const entries = [{ permission: "allow", patternType: "literal", resourceName: filter }] as const;
  return { READ: entries, WRITE: entries, isAllowNeeded: true };
};
const topics = (client: PacketClient): string[] => client.exchange().map(({ topic }) => topic);
const stored = { clientId: "pump", isClean: false, properties: { sessionExpirySeconds: 1_000 } };

test("another user can neither resume, take over nor clean a session, at any gateway and after a restart", () => {
  const { cluster, open, send } = started({ admin: { isAdministrator: true } });
  const expectRefused = () => {
    for (const gateway of ["one", "other"])
      for (const isClean of [true, false])
        expect(open("bob", { ...stored, isClean }, gateway)[1]?.code).toBe(reason.notAuthorized);
  };
  const [device] = open("alice", stored);
  device.exchange(subscribe(5, 1, { a: 1 }));
  expectRefused();
  expect(device.isEnded).toBe(false);
  device.exchange(disconnect(5));
  send("a");
  cluster.kill("one");
  cluster.start("one");
  cluster.clock.run(3_000);
  expectRefused();
  expect(open("admin", stored)[1]?.code).toBe(reason.notAuthorized);
  expect(topics(open("alice", stored, "other")[0])).toEqual(["a"]);
  expect(cluster.audited).toContainEqual(["bob", { operation: "delete", type: "mqtt-session", name: "pump" }, false]);
  expect(open("admin", { clientId: "pump" })[0].exchange(disconnect(5))).toEqual([]);
  expect(open("bob", stored)[1]).toMatchObject({ code: 0, isSessionPresent: false });
  const [live] = open("alice", { clientId: "brief" });
  expect([open("bob", { clientId: "brief" }, "other")[1]?.code, live.isEnded]).toEqual([reason.notAuthorized, false]);
});

test("a session without a user goes to the first user who can receive all that waits for it", () => {
  const { cluster, open, send } = started({
    nobody: { isAnonymous: true },
    guest: { allows: (_, all) => all.map(() => false) },
    neighbour: { nameRules: only("d/{user}/#") },
  });
  open("nobody", stored)[0].exchange(subscribe(5, 1, { "d/+/stop": 1 }), disconnect(5));
  expect(cluster.running.get("other")!.gateway.table.get("pump")).not.toHaveProperty("user");
  send("d/pump/stop");
  for (const name of ["guest", "neighbour"])
    for (const isClean of [true, false])
      expect(open(name, { ...stored, isClean }, "other")[1]?.code).toBe(reason.notAuthorized);
  expect(topics(open("alice", stored, "other")[0])).toEqual(["d/pump/stop"]);
  expect(open("bob", stored)[1]?.code).toBe(reason.notAuthorized);
});

test("rights by name hold for wills, publishing, retained, live and repeated messages", () => {
  const alice: Changes = { nameRules: only("d/{user}/#") };
  const { open, send } = started({ alice });
  expect(open("alice", { will: { topic: "d/bob/state", payload: "" } })[1]?.code).toBe(reason.notAuthorized);
  for (const topic of ["d/alice/kept", "d/bob/kept"]) send(topic, true);
  const [device] = open("alice", stored);
  const sent = ["d/bob/x", "d/alice/x"].map((topic, at) =>
    publish(5, { topic, payload: "", qos: 1, packetId: at + 1 }),
  );
  expect(device.exchange(...sent).map(({ code }) => code)).toEqual([reason.notAuthorized, 0]);
  expect(device.exchange(subscribe(5, 1, { "d/bob/#": 1, "$SYS/#": 1, "$share/g/d/#": 1, "#": 1 }))).toMatchObject([
    { codes: [reason.notAuthorized, reason.notAuthorized, reason.notAuthorized, 1] },
    { topic: "d/alice/kept" },
  ]);
  for (const topic of ["d/bob/live", "d/alice/live", "d/alice/other"]) send(topic);
  expect(topics(device)).toEqual(["d/alice/live", "d/alice/other"]);
  device.drop();
  alice.nameRules = only("d/{user}/live");
  expect(topics(open("alice", stored)[0])).toEqual(["d/alice/live"]);
});

test("a member that loses a right neither gets nor uses up the messages of a shared subscription", () => {
  const alice: Changes = {};
  const events: string[] = [];
  let give: Parameters<Groups["read"]>[2] = () => {};
  const read: Groups["read"] = (_group, _topics, onRecord) => {
    give = onRecord;
    return () => events.push("stopped");
  };
  const { cluster, open } = started(
    { alice, guest: { allows: (_, all) => all.map((one) => one === "messages") } },
    { prepare: (_group, _topics, done) => done(true), read, forget() {} },
  );
  const join = subscribe(5, 1, { "$share/g/jobs": 1 });
  expect(open("guest")[0].exchange(join)).toMatchObject([{ codes: [reason.notAuthorized] }]);
  const [member] = open("alice");
  member.exchange(join);
  alice.nameRules = only("other");
  give({ topic: "messages", partition: 0, offset: 0, key: "jobs", value: null, headers: [] }, () =>
    events.push("settled"),
  );
  cluster.clock.run(10_000);
  expect([topics(member), events]).toEqual([[], ["stopped"]]);
});

test("messages wait while the answer about changed ACLs is late, and an ended user's idle client leaves no will", () => {
  let isKnown = true;
  const alice: Changes = { allows: (_, all) => (isKnown ? all.map(() => true) : null), isInDoubt: () => true };
  const { cluster, open, send } = started({ alice });
  const [reader] = open("alice");
  const [idle] = open("alice", { will: { topic: "will", payload: "" } });
  reader.exchange(subscribe(5, 1, { a: 1 }));
  isKnown = false;
  cluster.clock.run(10_000);
  send("a");
  expect(topics(reader)).toEqual([]);
  isKnown = true;
  cluster.clock.run(10_000);
  expect(topics(reader)).toEqual(["a"]);
  alice.isEnded = true;
  cluster.clock.run(1_000);
  expect(idle.exchange()).toMatchObject([{ code: reason.notAuthorized }]);
  expect(cluster.kafka.records("messages").map(({ key }) => key)).toEqual(["a"]);
});
