import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { stubReading } from "../test-support/fake-services.ts";
import { WrittenBackup } from "../test-support/written-backup.ts";
import { roleOf } from "./cluster-role.ts";
import { planRole, type RolePlan, type RoleRequest, restoreInRole } from "./restore-role.ts";

test(
  "the role depends on the wish, the original, the present role and the work in both",
  withFakes(async ({ target }) => {
    stubReading({ _sql_jobs: ["job"] });
    const backup = new WrittenBackup();
    await backup.add(1, [], { clusterId: "east", sourceAddresses: ["east:1"] });
    const plan = await backup.plan();
    const roleFor = (more: Partial<RoleRequest> = {}) =>
      planRole(target, plan, backup.store, {
        names: ["a", "_catalog"],
        isWhole: true,
        wanted: null,
        findServer: async (address) => address,
        ...more,
      });
    const requests: Partial<RoleRequest>[] = [
      { isWhole: false },
      { findServer: async () => null },
      { wanted: "primary" },
      { names: ["a"] },
      { names: ["_schemas"], isWhole: false },
      { names: [], isWhole: false, wanted: "rehearsal" },
      { names: ["_sql_jobs"] },
    ];
    const rolesIn = async (present: string) => {
      target.settings["blumfeld.role"] = present;
      return (
        await Promise.all(
          requests.map((one) =>
            roleFor(one).then(
              ({ role }) => `${role}`,
              () => "refused",
            ),
          ),
        )
      ).join(" ");
    };
    for (const name of ["_catalog", "_mqtt_sessions"]) target.add(name);
    expect(await roleFor()).toEqual({
      role: "rehearsal",
      reason: "its original still runs at east:1",
      stopsServices: true,
      replaced: ["_catalog"],
    });
    expect(await rolesIn("primary")).toBe("rehearsal primary primary rehearsal null rehearsal rehearsal");
    target.add("_sql_jobs");
    expect(await rolesIn("standby")).toBe("rehearsal primary primary null null rehearsal rehearsal");
    expect(await rolesIn("rehearsal")).toBe("rehearsal rehearsal primary rehearsal null rehearsal rehearsal");
    expect(await rolesIn("primary")).toBe("refused primary primary null null refused rehearsal");
    await expect(roleFor()).rejects.toThrow(/because its original .* at west:1 .* as _sql_jobs shows/);
    await expect(roleFor({ wanted: "rehearsal" })).rejects.toThrow(/^the cluster/);
    target.faults.alter = refusal;
    expect(await rolesIn("primary")).toBe("refused null null null null refused refused");
    expect(await roleFor({ names: [] })).toEqual({ role: null, reason: null, stopsServices: false, replaced: [] });
  }),
);

test(
  "a failed restore gives the role back only if it has brought no work",
  withFakes(async ({ target }) => {
    stubReading();
    const plan: RolePlan = { role: "primary", reason: null, stopsServices: true, replaced: ["_catalog"] };
    for (const name of ["_catalog", "_sql_jobs"]) target.add(name);
    for (const more of [{ role: null }, { stopsServices: false }])
      expect([await restoreInRole(target, { ...plan, ...more }, async () => 1), target.changes]).toEqual([1, []]);
    await restoreInRole(target, plan, async () => {});
    expect(target.changes).toEqual(["alter blumfeld.role=standby", "delete _catalog", "alter blumfeld.role=primary"]);
    for (const [name, follows, role] of [
      ["a", "backup:a:1:1:1", "rehearsal"],
      ["_schemas", "", "rehearsal"],
      ["_catalog", "", "standby"],
      ["_schemas", "backup:a:1:1:1", "standby"],
    ] as const) {
      await restoreInRole(target, { ...plan, role: "rehearsal", stopsServices: false }, async () => {});
      await expect(
        restoreInRole(target, plan, async () => {
          target.add(name, { configs: { "blumfeld.follows": follows } });
          throw new Error("broken");
        }),
      ).rejects.toThrow("broken");
      expect(await roleOf(target)).toBe(role);
    }
  }),
);
