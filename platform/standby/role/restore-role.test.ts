// When a restored cluster is a rehearsal, and what its services do meanwhile.
import { expect, test } from "vitest";
import { signInBackup } from "../backup/index.ts";
import type { RestorePlan } from "../restore/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { member } from "../test-support/services.ts";
import { planRole, type RoleRequest, restoreInRole, roleOf, setRole, signAtAddresses } from "./index.ts";

const everyServer = async (address: string) => address;
const noServer = async () => null;

async function backedUp(lab: Lab) {
  await lab.produce("orders", ["1"]);
  await lab.produce("connect-configs", ["connector-shop"]);
  await lab.backUpOnce();
  const plan = await lab.plan();
  const usual = { names: ["orders", "connect-configs"], isWhole: true, wanted: null, findServer: everyServer };
  const roleFor = (request: Partial<RoleRequest> = {}, target = lab.target) =>
    planRole(target, plan, lab.store, { ...usual, ...request });
  return { plan, roleFor };
}

test("a copy is a rehearsal while its original runs, unless the user decides", () =>
  inLab(async (lab) => {
    const { roleFor } = await backedUp(lab);
    const reason = `its original still runs at ${lab.source.address}`;
    expect(await roleFor()).toEqual({ role: "rehearsal", reason, stopsServices: true, replaced: [] });
    expect(await roleFor({ isWhole: false })).toMatchObject({ role: "rehearsal" });
    expect(await roleFor({ names: ["orders"] })).toMatchObject({ role: "rehearsal", stopsServices: false });
    expect(await roleFor({ names: ["orders", "_schemas"], isWhole: false })).toMatchObject({ role: null });
    expect(await roleFor({ wanted: "primary" })).toMatchObject({ role: "primary", reason: null });
    expect(await roleFor({ findServer: noServer })).toMatchObject({ role: "primary" });
    expect(await roleFor({ names: [], isWhole: false, wanted: "rehearsal" })).toMatchObject({ role: "rehearsal" });
    expect(await roleFor({}, lab.source)).toMatchObject({ role: "primary" });
    await setRole(lab.target, "rehearsal");
    expect(await roleFor({ findServer: noServer })).toMatchObject({ role: "rehearsal" });
    await setRole(lab.target, "standby");
    expect(await roleFor({ names: ["orders"] })).toMatchObject({ role: null });
    expect(await roleFor({ findServer: noServer })).toMatchObject({ role: "primary" });
  }));

test("a cluster with work of its own is not made a rehearsal", () =>
  inLab(async (lab) => {
    const { roleFor } = await backedUp(lab);
    await lab.produce("_catalog", ["table"], lab.target);
    await expect(roleFor()).rejects.toThrow(/original still runs.*in use, as _catalog shows/);
    await expect(roleFor({ names: [], wanted: "rehearsal" })).rejects.toThrow(/^the cluster at .* cannot become/);
    expect(await roleFor({ names: ["orders"] })).toMatchObject({ role: null });
    expect(await roleFor({ wanted: "primary" })).toMatchObject({ role: "primary" });
  }));

test("a server at the original's address counts, unless it is the target or known to be another cluster", () =>
  inLab(async (lab) => {
    const { plan } = await backedUp(lab);
    expect(await signAtAddresses(plan, lab.target, async () => "one server")).toBeNull();
    expect(await signAtAddresses({ ...plan, clusterId: "other" }, lab.target, everyServer)).toBeNull();
    const silent = { ...plan, sourceAddresses: [lab.source.address.replace(/\d+$/, "1")] };
    expect(await signAtAddresses(silent, lab.target, everyServer)).toContain("may be its original");
  }));

test("a backup that grows shows an original that cannot be reached", () =>
  inLab(async (lab) => {
    const { plan } = await backedUp(lab);
    const signFor = (more: Partial<RestorePlan>) => signInBackup({ ...plan, ...more }, lab.store, lab.target);
    const growing = lab.sites.sleep(7_000).then(() => backedUp(lab));
    expect(await signFor({})).toBeNull();
    expect(await signFor({ intervalMs: 1_000 })).toBeNull();
    expect(await signFor({ intervalMs: 5_000 })).toContain("still being backed up");
    expect(await signFor({ intervalMs: 3_600_000, clusterId: "other" })).toBeNull();
    await growing;
  }));

test("the services wait during a restore, and after a failure only if it has brought their topics", () =>
  inLab(async (lab) => {
    const { roleFor } = await backedUp(lab);
    const { target } = lab;
    await lab.produce("connect-configs", ["session-key"], target);
    await lab.produce("_mqtt_sessions", ["gateway:1"], target);
    const role = await roleFor();
    expect(role.replaced).toEqual(["connect-configs"]);
    const fail = () => Promise.reject(new Error("broken"));
    await expect(restoreInRole(target, role, fail)).rejects.toThrow("broken");
    expect(await restoreInRole(target, { ...role, role: null }, () => roleOf(target))).toBe("primary");
    expect(await restoreInRole(target, { ...role, stopsServices: false }, () => roleOf(target))).toBe("primary");
    expect(await roleOf(target)).toBe("rehearsal");
    expect(await restoreInRole(target, role, () => roleOf(target))).toBe("standby");
    expect(await roleOf(target)).toBe("rehearsal");
    await expect(restoreInRole(target, role, () => lab.restore().then(fail))).rejects.toThrow("broken");
    expect(await roleOf(target)).toBe("standby");
    await setRole(target, "primary");
    await expect(restoreInRole(target, role, fail)).rejects.toThrow("broken");
    expect(await roleOf(target)).toBe("primary");
    expect(target.topics.has("_mqtt_sessions")).toBe(true);
  }));

test("the topics of a service that does not stop are kept", () =>
  inLab(async (lab) => {
    const { roleFor } = await backedUp(lab);
    await lab.produce("connect-configs", ["session-key"], lab.target);
    await lab.produce("orders", ["1"], lab.target);
    await member(lab, lab.target, "mqtt", "stays");
    const values = await restoreInRole(lab.target, await roleFor(), () => lab.values("connect-configs"));
    expect(values).toEqual(["session-key"]);
  }));
