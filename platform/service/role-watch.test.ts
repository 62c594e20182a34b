// How a service follows the role of its cluster.
import { Admin } from "@blumfeld/client";
import type { ClusterRole } from "@blumfeld/core/model";
import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import { startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { defineService, startService } from "./index.ts";
import { RoleWatch } from "./role-watch.ts";

function watched(role: ClusterRole | "away") {
  const cluster = { role, hasData: false };
  const onChange = vi.fn();
  const describeCluster = async () => {
    if (cluster.role === "away") throw new Error("no broker");
    const own = cluster.role === "primary" ? {} : { role: cluster.role };
    return { clusterId: "c", controllerId: 1, nodes: [], authorizedOperations: null, ...own };
  };
  const timers = { ...systemTimers, after: (_: number, callback: () => void) => systemTimers.after(1, callback) };
  const watch = new RoleWatch({
    admin: { describeCluster },
    hasData: async () => cluster.hasData,
    timers,
    logger: silentLogger,
    onChange,
  });
  onTestFinished(() => watch.close());
  return { cluster, onChange, watch };
}

test.each([
  ["primary", false, "standby"],
  ["rehearsal", true, "primary"],
] as const)("a service that has started in a %s learns of the next role", async (first, isRehearsal, next) => {
  const { cluster, onChange, watch } = watched(first);
  expect(await watch.mustWait(1)).toBe(false);
  expect(await watch.isRehearsal()).toBe(isRehearsal);
  cluster.role = next;
  await expect.poll(() => onChange.mock.calls).toEqual([[next]]);
});

test("a service starts without its cluster, but acts only when it knows the role", async () => {
  const { cluster, onChange, watch } = watched("away");
  expect(await watch.mustWait(1)).toBe(false);
  const asking = watch.isRehearsal();
  cluster.role = "rehearsal";
  expect(await asking).toBe(true);
  expect(onChange.mock.calls).toEqual([["rehearsal"]]);
});

test("a service that can serve a standby's readers starts when its data has come", async () => {
  const { cluster, onChange, watch } = watched("standby");
  expect(await watch.mustWait(1)).toBe(true);
  cluster.hasData = true;
  await expect.poll(() => onChange.mock.calls).toEqual([["standby"]]);
});

test("the close ends the wait for the role", async () => {
  const { watch } = watched("away");
  const asking = watch.isRehearsal();
  watch.close();
  await expect(asking).rejects.toThrow("abort");
});

test("the service of a standby waits, and ends at the promotion", { timeout: startMsMax }, async () => {
  const broker = await startSubject({ "blumfeld.role": "standby" });
  onTestFinished(() => broker.close());
  const start = vi.fn(async () => ({ close() {} }));
  const names = { name: "test", title: "Test", clusterPrefix: "", environmentPrefix: "TEST_" };
  const service = defineService({ ...names, port: 0, settings: {}, followsRole: true, start });
  const beside = { host: "127.0.0.1", ports: [0], defaults: {}, nodeId: 1, lockFile: null };
  const options = { bootstrapServers: broker.bootstrap, beside, onFailure: vi.fn() };
  const onRoleChange = vi.fn();
  await using restarted = await startService(service, { ...options, onRoleChange });
  await using embedded = await startService(service, options);
  expect(start).not.toHaveBeenCalled();
  expect((await fetch(`${restarted.url}/live`)).status).toBe(200);
  expect(await (await fetch(`${embedded.url}/health`)).text()).toContain("is a standby");
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  const changes = [{ name: "blumfeld.role", operation: "set", value: "primary" }] as const;
  await admin.alterConfigs([{ type: "broker", name: "", changes }]);
  await expect.poll(() => onRoleChange.mock.calls, { timeout: startMsMax }).toEqual([["primary"]]);
  await expect.poll(() => String(options.onFailure.mock.calls), { timeout: startMsMax }).toMatch(/now a primary/);
  await using promoted = await startService(service, options);
  expect(promoted.isWaiting).toBe(false);
  expect(start).toHaveBeenCalledOnce();
});
