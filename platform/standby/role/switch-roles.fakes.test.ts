import { expect, test } from "vitest";
import { allTopics } from "../base/index.ts";
import { someTopics } from "../inventory/test-support/steps.ts";
import { inspect } from "../standby/index.ts";
import { type FakeCluster, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { stubReading } from "../test-support/fake-services.ts";
import { roleOf, setRole } from "./cluster-role.ts";
import {
  groupsToStop,
  movesServices,
  outwaitDeadMembers,
  prepareStandby,
  promoteWithServices,
  resumeServices,
  stopOldServices,
} from "./switch-roles.ts";

test(
  "a cluster becomes a standby only if it has no work of its own, and gets that of its source",
  withFakes(async ({ source, target, timed }) => {
    stubReading({ _sql_jobs: ["job"] });
    const changesWith = async (prepare: () => unknown, more = {}) => {
      for (const cluster of [source, target]) {
        cluster.stored.clear();
        cluster.faults = {};
        cluster.settings["blumfeld.role"] = "primary";
      }
      prepare();
      const [error, ms] = await timed(prepareStandby({ source, target, selection: allTopics, ...more }));
      return error ?? [...target.takeChanges(), ...source.changes, ...(ms > 0 ? ["wait"] : [])];
    };
    const standby = "alter blumfeld.role=standby";
    const promoted = { "blumfeld.promoted.leader.epoch": "1" };
    const setRoleOf = ({ settings }: FakeCluster, role: string) => Object.assign(settings, { "blumfeld.role": role });
    for (const prepare of [
      () => [source.add("a"), target.add("own"), setRoleOf(source, "rehearsal")],
      () => target.add("a", { configs: { ...promoted, "blumfeld.follows": "log" } }),
      () => [source.add("a"), Object.assign(source.faults, { describe: refusal })],
    ])
      expect(await changesWith(prepare)).toEqual([standby]);
    for (const prepare of [
      () => target.add("_sql_jobs"),
      () => [target.add("own"), target.add("a", { configs: promoted })],
      () => source.add("a", { configs: { "blumfeld.follows": "cluster:west:1" } }),
      () => Object.assign(target.faults, { alter: refusal }),
      () => [setRoleOf(target, "standby"), target.join("g", "mqtt")],
    ])
      expect(await changesWith(prepare)).toEqual([]);
    target.groups.clear();
    expect([
      await changesWith(() => {}, { target: source }),
      await changesWith(() => source.add("_schemas"), someTopics("a")),
    ]).toEqual([[], []]);
    expect(await changesWith(() => [source.add("_schemas"), source.add("_catalog")], someTopics("a"))).toEqual([]);
    expect(
      await changesWith(
        () => [source.add("a"), source.add("_schemas"), source.add("_catalog")],
        someTopics("_catalog"),
      ),
    ).toEqual([standby, "wait"]);
    expect(await changesWith(() => target.add("_catalog"))).toEqual([standby, "delete _catalog", "wait"]);
    expect(
      await changesWith(() => [target.add("_catalog"), target.add("_sql_jobs"), setRoleOf(target, "standby")]),
    ).toEqual(["delete _catalog"]);
    expect(
      await changesWith(() => [source.add("a"), source.add("_catalog"), setRoleOf(source, "rehearsal")]),
    ).toContain("east:1 is a rehearsal");
  }),
);

test(
  "a switch stops the source's services, and starts them again if it fails",
  withFakes(async ({ follow, leap, parts, source }) => {
    stubReading();
    source.write("_sql_jobs");
    await follow();
    const run = async (ignoresConsumers = false) => {
      const all = await parts();
      return promoteWithServices(all, await inspect(all), { copiesAcls: false, ignoresConsumers });
    };
    source.faults.list = refusal;
    await expect(run()).rejects.toThrow("would lose data");
    source.faults = {};
    source.join("sink", "mqtt", "_sql_jobs");
    source.join("app", "app", "_sql_jobs");
    await expect(run()).rejects.toThrow(/source: app$/);
    expect(source.changes).toEqual([]);
    source.groups.delete("app");
    source.timers.after(3_000, () => leap(50_000));
    await expect(run()).rejects.toThrow("services still run at east:1, in the groups sink");
    expect(await roleOf(source)).toBe("primary");
    source.timers.after(3_000, () => {
      leap(50_000);
      source.faults.alter = refusal;
    });
    await expect(run()).rejects.toMatchObject({
      message: expect.stringContaining("at east:1 still wait: services"),
      nextStep: expect.stringContaining("-b east:1"),
      cause: { name: "CopyFailure" },
    });
    for (const action of ["alter _sql_jobs", "describe 0"]) {
      source.faults = { [action]: refusal };
      expect(await groupsToStop(await parts(), { activeGroups: ["sink"] })).toEqual(["sink"]);
    }
    source.faults = {};
    await setRole(source, "rehearsal");
    expect([await movesServices(await parts()), await resumeServices(source)]).toEqual([false, false]);
    await setRole(source, "primary");
    source.join("app", "app", "_sql_jobs");
    source.timers.after(3_000, () => leap(50_000));
    expect([await run(true), await resumeServices(source), await roleOf(source)]).toMatchObject([
      { remarks: [] },
      false,
      "standby",
    ]);
    source.add("_sql_jobs");
    source.add("_schemas", { configs: { "blumfeld.follows": "log" } });
    expect(await resumeServices(source)).toBe(true);
  }),
);

test(
  "the old services stop if their topics are reversed, unless all their work stays",
  withFakes(async ({ parts, target }) => {
    const stops = async (reversed: string[], more = {}) => {
      await setRole(target, "primary");
      await stopOldServices({ ...(await parts()), ...more }, ["a", ...reversed]);
      return (await roleOf(target)) === "standby";
    };
    target.add("own");
    expect([await stops([]), await stops(["_schemas"]), await stops(["_schemas"], someTopics("a"))]).toEqual([
      false,
      true,
      false,
    ]);
    target.add("_sql_jobs");
    expect([await stops(["_schemas"]), await stops(["_catalog"], someTopics("a"))]).toEqual([false, true]);
    target.faults.describe = refusal;
    expect([await stops(["_catalog"]), await movesServices(await parts())]).toEqual([false, false]);
  }),
);

test(
  "only the members of copied groups are waited for",
  withFakes(async ({ parts, source, target, timed }) => {
    for (const id of ["registry", "copied"]) source.group(id);
    for (const id of ["registry", "copied", "own"]) target.join(id, "app");
    target.group("registry").protocolType = "sr";
    target.timers.after(300, () => Object.assign(target.group("copied"), { state: "Empty" }));
    expect(await timed(outwaitDeadMembers(await parts()))).toEqual([undefined, 400]);
  }),
);

test(
  "services move only with all their topics, whatever happens to topics that are left out",
  withFakes(async ({ parts, source }) => {
    for (const name of ["_sql_jobs", "a", "locked"]) source.add(name);
    source.faults["alter locked"] = refusal;
    const movesWith = async (...topics: string[]) => movesServices({ ...(await parts()), ...someTopics(...topics) });
    expect([await movesWith("a"), await movesWith("_sql_jobs"), await movesWith()]).toEqual([false, true, false]);
  }),
);

test(
  "a switch leaves the role of a source without services alone",
  withFakes(async ({ follow, source }) => {
    source.write("a");
    const all = await follow();
    await promoteWithServices(all, await inspect(all), { copiesAcls: false, ignoresConsumers: false });
    expect(await roleOf(source)).toBe("primary");
  }),
);
