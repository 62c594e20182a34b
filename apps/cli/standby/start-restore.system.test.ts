// `blum start --restore` on a cluster that has been restored before.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@blumfeld/host/logging";
import { Backup } from "@blumfeld/standby/backup";
import { Cluster, throwFirst } from "@blumfeld/standby/base";
import { interruptedRestores } from "@blumfeld/standby/restore";
import { roleOf, setRole } from "@blumfeld/standby/role";
import type { CliIo } from "@blumfeld/terminal/io";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import type { Surroundings } from "../services/surroundings.ts";
import { storeAt } from "./flags.ts";
import type { RestoreFlags } from "./restore-command.ts";
import { StartRestore } from "./start-restore.ts";
import { withState } from "./stored-status.ts";

const said: string[] = [];
const say = (text: string): void => void said.push(text);
const io = { out: say, error: say, environment: {}, isTerminal: false } as CliIo;

async function clusterWith(...names: string[]): Promise<Cluster> {
  const broker = await startBroker({ storage: "memory", port: 0, topics: names.map((name) => ({ name })) });
  const cluster = new Cluster({ bootstrapServers: broker.bootstrap });
  onTestFinished(() => cluster.close().finally(broker.close));
  await cluster.refresh();
  return cluster;
}

async function backUp({ options }: Cluster): Promise<string> {
  const place = mkdtempSync(join(tmpdir(), "blumfeld-start-restore-"));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const times = { intervalMs: 1_000, retentionMs: Number.POSITIVE_INFINITY };
  const backup = await Backup.open({ source: options, store: storeAt(io, place, {}), logger: silentLogger, ...times });
  await backup.runOnce();
  return place;
}

const open = (place: string) => StartRestore.open(io, place, {} as RestoreFlags);

/** Returns the output. */
async function restore(place: string, { address }: Cluster): Promise<string> {
  said.length = 0;
  await (await open(place)).into({ bootstrap: address, secureDirectory: null } as Surroundings);
  return said.join("");
}

test("a restart restores nothing after a later primary has continued the backup", async () => {
  const [original, first, later] = await Promise.all([clusterWith("orders"), clusterWith(), clusterWith()]);
  await restore(await backUp(original), first);
  await restore(await backUp(first), later);
  expect(await restore(await backUp(later), first)).toContain("Nothing is restored");
});

test("the interrupted restore of a second backup continues, and is then known by its own moment", async () => {
  const [shop, bank, target] = await Promise.all([clusterWith("orders"), clusterWith("payments"), clusterWith()]);
  await restore(await backUp(shop), target);
  const place = await backUp(bank);
  const { atMs, generation, lastSequence, topics } = (await open(place)).plan;
  const { topicId } = topics[0]!;
  const configs = {
    "blumfeld.follows": `backup:${topicId}:${generation}:${lastSequence}:${atMs}`,
    "blumfeld.ancestors": `${topicId}:0`,
  };
  throwFirst(await target.admin.createTopics([{ name: "payments", configs }]));
  await expect.poll(async () => (await interruptedRestores(target)).size).toBe(1);
  await restore(place, target);
  expect((await interruptedRestores(target)).size).toBe(0);
  expect(await restore(place, target)).toContain(`already restored as of ${new Date(atMs).toISOString()}`);
});

test.each([
  ["", "rehearsal"],
  ["replaced-by:other", "standby"],
])("the last step of a restore whose topics follow '%s' leaves a %s", async (value, role) => {
  const [original, target] = await Promise.all([clusterWith("_sql_jobs"), clusterWith()]);
  const place = await backUp(original);
  await restore(place, target);
  await withState(io, { bootstrap: target.address }, (_, state) => state.write("restored", [[original.id, null]]));
  const changes = [{ name: "blumfeld.follows", operation: "set", value }] as const;
  throwFirst(await target.admin.alterConfigs([{ type: "topic", name: "_sql_jobs", changes }]));
  await setRole(target, "standby");
  await restore(place, target);
  expect(await roleOf(target)).toBe(role);
});
