// Tests jobs whose tables name the gateway's cluster by an address that the gateway does not know.

import { Admin } from "@blumfeld/client";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import type { StateStore } from "@blumfeld/state";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { resumeJob, SqlEngine } from "../session/engine.ts";
import { Checkpoints } from "./checkpoints.ts";
import { aliasesIn, inheritedScript, type JobHome } from "./job-home.ts";
import type { MirroredJob } from "./job-mirror.ts";

const broker = await startSubject({});
const admin = new Admin({ bootstrapServers: broker.bootstrap });
afterAll(async () => {
  await admin.close();
  await broker.close();
});
await admin.createTopic({ name: "sales", partitions: 1, replicationFactor: 1 });
const clusterId = (await admin.describeCluster()).clusterId!;
const original = { clusterId, bootstrap: "", registry: "", protocol: "PLAINTEXT" };
const soon = <Value>(look: () => Value) => expect.poll(look, { timeout: 20_000 });

function engineAt(home: JobHome) {
  let state: StateStore;
  const mirrored: MirroredJob = {
    lease: { isValid: () => true, renewed: async () => {} },
    isLoaded: false,
    wrap(store) {
      state = store;
      return store;
    },
    end: async () => {},
  };
  const engine = new SqlEngine({ home, directory: "/jobs", disk: new MemoryDisk(), mirror: { open: () => mirrored } });
  onTestFinished(() => engine.jobs.abandon());
  return { engine, script: () => new Checkpoints(state).script! };
}

async function notedScript(): Promise<string> {
  const { engine, script } = engineAt(original);
  const runner = engine.openRunner();
  await runner.execute(`CREATE TABLE sold (line STRING) WITH ('connector' = 'kafka', 'topic' = 'sales',
    'format' = 'raw', 'properties.bootstrap.servers' = '${broker.bootstrap}')`);
  await runner.execute("INSERT INTO sold SELECT * FROM sold");
  await soon(() => aliasesIn(script())).toEqual([{ address: broker.bootstrap, clusterId, protocol: "PLAINTEXT" }]);
  return script();
}

test("an alias gets the address of a copy, and stays in its own cluster", async () => {
  const script = await notedScript();
  const moved = { ...original, bootstrap: "west:1" };
  expect(inheritedScript(script, moved)).not.toMatch(/'west:1'|isLeftBehind/);
  expect(inheritedScript(script, { ...moved, clusterId: "west" })).toContain("'west:1'");
});

test("a job on a listener with another protocol runs only when that leads to the job's cluster", async () => {
  const copy = { ...original, clusterId: "west", bootstrap: "west:1", protocol: "SSL" };
  const stored = { id: "a".repeat(32), ownership: null, script: inheritedScript(await notedScript(), copy) };
  expect(stored.script).not.toContain("'west:1'");
  const { engine } = engineAt(copy);
  resumeJob(engine, stored, silentLogger, undefined);
  await soon(() => engine.jobs.all()[0]!.status.error).toContain(`${broker.bootstrap} leads to ${clusterId}`);
  expect(engine.jobs.all()[0]!.status.steps).toEqual([]);
  const back = engineAt(original);
  resumeJob(back.engine, stored, silentLogger, undefined);
  await soon(back.script).not.toContain("isLeftBehind");
});
