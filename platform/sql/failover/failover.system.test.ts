// Tests which gateway runs which jobs.
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { openDiskStore } from "@blumfeld/state";
import { expect, test } from "vitest";
import { Checkpoints } from "../jobs/checkpoints.ts";
import { withAlias } from "../jobs/job-home.ts";
import { seatsOf } from "./election.ts";
import { gatewayMark } from "./folder-marks.ts";
import { atSite, jobId } from "./test-support/site.ts";

const otherId = "b".repeat(32);

test("a new gateway takes over from one that has died with its disk", () =>
  atSite(async (site) => {
    const first = await site.start();
    expect(await site.admin.listTopics()).toEqual([]);
    await first.submit(jobId);
    await first.checkpoint("1000");
    expect(first.failover.riskOf(jobId)).toBeNull();
    site.sites.kill(first.process);
    const second = await site.start();
    expect(second.total).toBe("1000");
    expect(second.stored.positions()).toEqual(new Map([["sales-0", 4]]));
    expect(second.jobs.get(jobId)!.mirrored.isLoaded).toBe(true);
  }));

test("a gateway that thaws after a takeover writes nothing, follows, and does not trust its folder later", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    const second = await site.start();
    const { lease } = first.jobs.get(jobId)!.mirrored;
    expect([lease.isValid(), second.total]).toEqual([true, undefined]);
    first.process.pausedUntilMs = site.sites.world.nowMs + 20_000;
    await site.until(() => second.total === "1000", 15_000);
    expect(lease.isValid()).toBe(false);
    await second.checkpoint("1010");
    await expect(first.checkpoint("1001")).rejects.toThrow("no longer runs the jobs of the group default");
    await site.until(() => first.jobs.size === 0);
    expect(first.failover).toMatchObject({ isInCharge: false, leaderUrl: "gateway-2", trouble: null });
    await expect(first.submit(otherId)).rejects.toThrow("does not run its group's jobs");
    await second.checkpoint("1020");
    await second.close();
    await site.until(() => first.total === "1020", 5_000);
  }));

test("a gateway that thaws goes on if nobody has led meanwhile, and loads the jobs if somebody has", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    first.process.pausedUntilMs = site.sites.world.nowMs + 12_000;
    await site.sites.sleep(11_000);
    await first.checkpoint("1001");
    first.process.pausedUntilMs = site.sites.world.nowMs + 20_000;
    const second = await site.start();
    await second.checkpoint("1010");
    await second.close();
    await site.until(() => first.total === "1010");
  }));

test("a spare that gets a job first takes over from a gateway that has just died", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    const second = await site.start();
    site.sites.kill(first.process);
    await second.failover.beforeJob();
    expect(second.total).toBe("1000");
  }));

test("a gateway with jobs takes no others, and a spare leaves those of a stopped gateway", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    const second = await site.start();
    await second.submit(otherId);
    const spare = await site.start();
    await first.close();
    await site.sites.sleep(6_000);
    expect([[...second.jobs.keys()], [...spare.jobs.keys()]]).toEqual([[otherId], []]);
    const chunksEnd = await site.endOf("_sql_checkpoints");
    const again = await site.start({ disk: first.disk });
    expect([again.total, again.jobs.get(jobId)!.mirrored.isLoaded]).toEqual(["1000", false]);
    expect(await site.endOf("_sql_checkpoints")).toBe(chunksEnd);
    await expect(site.start({ disk: first.disk, group: "pay" })).rejects.toThrow("belong to the group default");
  }));

test("a gateway that is killed and started again waits for no session, and keeps its folder", () =>
  atSite(async (site) => {
    const first = await site.startBusy();
    first.stored.notices = "only on the disk";
    site.sites.kill(first.process);
    const killedMs = site.sites.world.nowMs;
    const again = await site.start({ disk: first.disk });
    expect(site.sites.world.nowMs - killedMs).toBeLessThan(8_000);
    await again.close();
    expect((await site.start()).stored.notices).toBe("only on the disk");
  }));

test("a job that has ended at another gateway does not come back from an old folder", () =>
  atSite(async (site) => {
    const first = await site.startBusy({ group: "pay" });
    const second = await site.start({ group: "pay" });
    expect(second.failover.leaderUrl).toBe("gateway-1");
    await first.close();
    await site.until(() => second.failover.isInCharge, 5_000);
    await second.end(null);
    await second.close();
    expect((await site.start({ disk: first.disk })).jobs.size).toBe(0);
    expect(first.disk.status(`/jobs/outdated/${jobId}`)).not.toBeNull();
  }));

test.each([
  ["was lost", {}, "1000"],
  ["was deleted by a gateway without failover", { lock: "foreign" }, undefined],
  ["was never loaded", { lock: "foreign", unloaded: [jobId] }, "1000"],
] as const)("a job whose folder %s", (_, change, total) =>
  atSite(async (site) => {
    const first = await site.startBusy();
    await first.close();
    const { disk } = first;
    await disk.removeAsync(`/jobs/${jobId}`);
    gatewayMark.write(disk, "/jobs", { ...gatewayMark.read(disk, "/jobs")!, ...change });
    const again = await site.start({ disk });
    expect(again.total).toBe(total);
    expect(disk.status(`/jobs/checkpoints/${jobId}/last-copy`) !== null).toBe(total === undefined);
    await again.close();
    expect((await site.start()).total).toBe(total);
  }),
);

test("a gateway that cannot use the topics runs its jobs, names the risk, and moves them there later", () =>
  atSite(async (site) => {
    await site.admin.createTopics([{ name: "_sql_checkpoints", partitions: 2, replicationFactor: 1 }]);
    const first = await site.startBusy();
    expect(first.failover.riskOf(jobId)).toMatch(/only on the gateway's disk.*has 2 partitions/);
    await first.close();
    await site.admin.deleteTopics(["_sql_checkpoints"]);
    const again = await site.start({ disk: first.disk });
    expect(again.total).toBe("1000");
    await site.until(() => again.failover.riskOf(jobId) === null);
    await again.close();
    expect((await site.start()).total).toBe("1000");
  }));

test("a gateway that brings jobs of release 0.4 to a group leads it, even if it comes second", () =>
  atSite(async (site) => {
    const empty = await site.start({ group: "default" });
    const disk = new MemoryDisk();
    const store = openDiskStore(`/jobs/${jobId}`, { disk });
    new Checkpoints(store).describe('{"settings":{},"statements":[]}', "UTC");
    await store.close();
    const old = await site.start({ disk, group: "default" });
    await old.checkpoint("1000");
    await old.close();
    await site.until(() => empty.total === "1000");
  }));

test("a holder keeps its group, then come the group's own gateways, and then spares", () => {
  const none = { url: "", held: null, own: null, others: [] };
  const members = {
    spare: { ...none, others: ["a", "b", "c", "d"] },
    follower: { ...none, own: "a" },
    owner: { ...none, own: "b" },
    holder: { ...none, own: "a", held: "a" },
    unwilling: { ...none, held: "b" },
  };
  const seats = seatsOf(new Map(Object.entries(members)));
  expect(seats.map(({ group, memberId }) => `${group} ${memberId}`)).toEqual(["a holder", "b owner", "c spare"]);
});

test("a spare that takes over adds the replicas that restored topics lack", () =>
  atSite(async (site) => {
    const topics = ["_sql_jobs", "_sql_checkpoints"];
    const untilReplicas = (count: number) =>
      site.sites.until(30_000, async () => {
        const counts = (await site.admin.describeTopics(topics)).map(
          ({ partitions }) => partitions[0]!.replicas.length,
        );
        return counts.every((each) => each === count) ? null : `the topics have ${counts} replicas`;
      });
    await (await site.startBusy()).close();
    await site.admin.alterReassignments(topics.map((topic) => ({ topic, partition: 0, replicas: [1] })));
    await untilReplicas(1);
    const second = await site.start();
    await site.until(() => second.total === "1000");
    await untilReplicas(3);
  }, 3));

test("a follower and a spare warn if they lack the leader's key", () =>
  atSite(async (site) => {
    await site.startBusy({ keys: [Buffer.alloc(32, 1)] }, "WITH ('password' = 'hush')");
    const warningsOf = async (group: string | null, keyByte: number): Promise<object[]> => {
      const warnings: object[] = [];
      const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) };
      await site.start({ group, keys: [Buffer.alloc(32, keyByte)], logger });
      return warnings;
    };
    expect(await warningsOf("default", 1)).toEqual([]);
    expect(await warningsOf("default", 2)).toEqual([{ names: [jobId] }]);
    expect(await warningsOf(null, 2)).toEqual([{ names: [jobId] }]);
  }));

test("in a copy, the alias that a job has noted is replaced in the job and in the stored catalog", () =>
  atSite(async (site) => {
    const option = "'properties.bootstrap.servers'='alias:1'";
    const first = await site.startBusy({}, option);
    const alias = { address: "alias:1", clusterId: "east", protocol: "SSL" };
    first.stored.describe(withAlias(first.stored.script!, alias), "UTC");
    first.disk.makeDirectory("/catalog");
    first.disk.writeFileAtomic("/catalog/db.sold.table.sql", Buffer.from(option));
    await first.close();
    const { disk, stored } = await site.start({
      findHome: async () => ({ clusterId: "west", bootstrap: "west:2", registry: "", protocol: "SSL" }),
    });
    expect(stored.script).toContain("'west:2'");
    expect(disk.readFile("/catalog/db.sold.table.sql").toString()).toContain("'west:2'");
  }));
