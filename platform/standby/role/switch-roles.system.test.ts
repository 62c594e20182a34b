// The roles of two clusters through a standby's start, a switch and the way back.
import { expect, test } from "vitest";
import { allTopics } from "../base/index.ts";
import { inspect, planReversal, reverse } from "../standby/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { member, rolesOf } from "../test-support/services.ts";
import {
  groupsToStop,
  movesServices,
  outwaitDeadMembers,
  prepareStandby,
  promoteWithServices,
  resumeServices,
  setRole,
  stopOldServices,
  workTopicsIn,
} from "./index.ts";

async function withStandby(lab: Lab): Promise<void> {
  await lab.produce("orders", ["1"]);
  await lab.produce("connect-configs", ["connector-shop"]);
  await prepareStandby(await lab.parts());
  await lab.follow();
}

async function promote(lab: Lab, ignoresConsumers = false) {
  const parts = await lab.parts();
  return await promoteWithServices(parts, await inspect(parts), { copiesAcls: true, ignoresConsumers });
}

test("a switch replaces the standby's unused topics, stops the source's sink, and moves the role", () =>
  inLab(async (lab) => {
    await lab.produce("connect-configs", ["session-key"], lab.target);
    await withStandby(lab);
    expect(await lab.values("connect-configs")).toEqual(["connector-shop"]);
    expect(await resumeServices(lab.target)).toBe(false);
    await prepareStandby(await lab.parts(lab.target, lab.source));
    expect(await rolesOf(lab)).toEqual(["primary", "standby"]);
    await member(lab, lab.source, "connector-consumer-shop-0", "follows the role");
    await promote(lab);
    expect([await resumeServices(lab.source), await resumeServices(lab.target)]).toEqual([false, true]);
    await prepareStandby(await lab.parts());
    expect(await rolesOf(lab)).toEqual(["standby", "primary"]);
    expect(await resumeServices(lab.target)).toBe(false);
  }));

test("an application's group refuses the switch before any service stops, unless it is ignored", () =>
  inLab(async (lab) => {
    await withStandby(lab);
    await member(lab, lab.source, "billing", "stays");
    const sink = await member(lab, lab.source, "connector-consumer-shop-0", "follows the role");
    const parts = await lab.parts();
    expect(await groupsToStop(parts, await inspect(parts))).toEqual(["billing"]);
    await expect(promote(lab)).rejects.toThrow(/in the source: billing$/);
    expect(sink.hasStopped).toBe(false);
    await promote(lab, true);
    expect(sink.hasStopped).toBe(true);
  }));

test("the source is the primary again if a sink does not stop", () =>
  inLab(async (lab) => {
    await withStandby(lab);
    await member(lab, lab.source, "connector-consumer-java-0", "stays");
    await expect(promote(lab)).rejects.toThrow(/services still run.*connector-consumer-java-0/);
    expect(await rolesOf(lab)).toEqual(["primary", "standby"]);
  }));

test("only a copy of all that the services store moves them", () =>
  inLab(async (lab) => {
    const moves = async (topics: string[], excluded: string[] = []) =>
      movesServices({ ...(await lab.parts()), selection: { topics, excluded } });
    await lab.produce("device-connection-status", ["1"]);
    expect(await moves([])).toBe(false);
    await lab.produce("_schemas", ["a"]);
    expect([await moves([]), await moves(["orders"])]).toEqual([true, false]);
    await lab.produce("_catalog", ["a"]);
    expect([await moves(["*"]), await moves([], ["_catalog"])]).toEqual([true, false]);
    await prepareStandby({ ...(await lab.parts()), selection: { topics: ["orders"], excluded: [] } });
    await prepareStandby({ source: lab.source, target: lab.source, selection: allTopics });
    expect(await rolesOf(lab)).toEqual(["primary", "primary"]);
    await setRole(lab.source, "rehearsal");
    await expect(prepareStandby(await lab.parts())).rejects.toThrow("is a rehearsal");
    expect(await moves([])).toBe(false);
  }));

test("a cluster whose services are in use does not become a standby, but one that is a standby makes room", () =>
  inLab(async (lab) => {
    await lab.produce("connect-configs", ["session-key", "connector-own"], lab.target);
    await lab.produce("_mqtt_sessions", ["gateway:1"], lab.target);
    await prepareStandby(await lab.parts());
    expect(await rolesOf(lab)).toEqual(["primary", "primary"]);
    await setRole(lab.target, "standby");
    await prepareStandby(await lab.parts());
    expect([...lab.target.topics.keys()]).toEqual(["connect-configs"]);
  }));

test("after a forced switch, a standby's restart changes no role, and a reversal stops the old services", () =>
  inLab(async (lab) => {
    await lab.produce("orders", ["1"]);
    await prepareStandby(await lab.parts());
    await lab.follow();
    await lab.promoteByForce();
    expect(await resumeServices(lab.target)).toBe(true);
    await prepareStandby(await lab.parts());
    await lab.produce("_catalog", ["a"]);
    const back = await lab.parts(lab.target, lab.source);
    await stopOldServices(back, ["orders", "_schemas"]);
    expect(await rolesOf(lab)).toEqual(["primary", "primary"]);
    await stopOldServices(back, ["orders", "_catalog"]);
    expect(await rolesOf(lab)).toEqual(["standby", "primary"]);
  }));

test("the way back waits for the members of copied groups, and for no others", () =>
  inLab(async (lab) => {
    const { sites, source, target } = lab;
    for (const cluster of [source, target]) await lab.produce("orders", ["1"], cluster);
    await source.admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 1 }]);
    await member(lab, target, "local", "stays");
    await member(lab, target, "billing", "follows the role");
    await setRole(target, "standby");
    const startedMs = sites.wallMs;
    await outwaitDeadMembers(await lab.parts());
    expect(await target.admin.describeGroups(["billing"])).toMatchObject([{ members: [] }]);
    expect(sites.wallMs - startedMs).toBeLessThan(10_000);
  }));

test("a fail-back in two stages deletes at the second what was deleted meanwhile", () =>
  inLab(async (lab) => {
    for (const topic of ["first", "second", "gone"]) await lab.produce(topic, ["1"]);
    await lab.follow();
    await lab.promote();
    const back = await lab.parts(lab.target, lab.source);
    await reverse(back, await planReversal(back), async () => {});
    await lab.target.admin.deleteTopics(["gone"]);
    const stage = { ...back, selection: { topics: ["first"], excluded: [] } };
    await promoteWithServices(stage, await inspect(stage), { copiesAcls: true, ignoresConsumers: false });
    expect((await lab.promote({}, lab.target, lab.source)).removedTopics).toEqual(["gone"]);
  }));

test("a worker's topics are told from a user's topic with a similar name", () => {
  const ofWorkers = ["connect-prod-configs", "connect-prod-status", "kafkaconnect-offsets", "docker-connect-status"];
  expect(workTopicsIn([...ofWorkers, "connect-order-status", "orders", "payments"])).toEqual(ofWorkers);
});
