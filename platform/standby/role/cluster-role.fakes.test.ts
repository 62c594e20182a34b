import { expect, test } from "vitest";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { stubReading } from "../test-support/fake-services.ts";
import { canSetRole, makeRoomForCopies, roleOf, setRole, stopServices } from "./cluster-role.ts";

test(
  "a role can be set if all brokers know it, and the user may change it",
  withFakes(async ({ target, timed }) => {
    target.nodes.push({ ...target.nodes[0]!, nodeId: 1 });
    const can = (faults: typeof target.faults) => canSetRole(Object.assign(target, { faults }));
    expect([
      await can({}),
      await can({ "describe 1": refusal }),
      await can({ alter: refusal }),
      target.changes,
    ]).toEqual([true, false, false, []]);
    await expect(setRole(target, "standby")).rejects.toThrow(refusal);
    await expect(can({ "describe 1": outage })).rejects.toThrow(outage);
    target.settings["blumfeld.role"] = "";
    expect(await can({})).toBe(false);
    delete target.settings["blumfeld.role"];
    target.stub({ alterConfigs: async () => [] });
    expect([await roleOf(target), await timed(setRole(target, "standby"))]).toEqual([
      "primary",
      ["the cluster at west:1 has not become a standby", 600],
    ]);
  }),
);

test(
  "unused topics are deleted when their services have stopped, and the registry counts only for its own",
  withFakes(async ({ target, timed }) => {
    stubReading();
    for (const name of ["_schemas", "_catalog", "_sql_jobs"]) target.add(name);
    target.join("registry", "sr-1");
    target.group("registry").protocolType = "sr";
    const room = (name: string) => timed(makeRoomForCopies(target, (topic) => topic === name));
    expect(
      [await timed(stopServices(target)), await room("_catalog"), await room("_schemas"), target.changes].flat().join(),
    ).toMatchInlineSnapshot(`"true,2200,,0,,50000,alter blumfeld.role=standby,delete _catalog"`);
    target.faults.delete = refusal;
    expect(await room("_sql_jobs")).toEqual([expect.stringContaining(refusal), 0]);
    target.faults.delete = "UNKNOWN_TOPIC_ID";
    target.timers.after(300, () => target.stored.delete("_sql_jobs"));
    expect(await room("_sql_jobs")).toEqual([undefined, 400]);
    target.stored.clear();
    expect(await room("_schemas")).toEqual([undefined, 0]);
  }),
);
