// Gateways on a simulated cluster. Their jobs are only stores, which a test writes itself.
import { Admin, type ClientOptions } from "@blumfeld/client";
import { MemoryDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { ChangeList, openDiskStore, type StateStore } from "@blumfeld/state";
import { ClusterProcess } from "@blumfeld/testing/commands/sim/cluster/cluster-node.ts";
import { Sites } from "@blumfeld/testing/commands/sim/standby/sites.ts";
import { SimWorld } from "@blumfeld/testing/commands/sim/world.ts";
import { Checkpoints } from "../../jobs/checkpoints.ts";
import { withHome } from "../../jobs/job-home.ts";
import type { MirroredJob } from "../../jobs/job-mirror.ts";
import { ChunkFiles } from "../chunk-files.ts";
import { Failover, type FailoverOptions } from "../failover.ts";
import { jobFoldersIn } from "../folder-marks.ts";
import { TextGuard } from "../text-guard.ts";

export const jobId = "a".repeat(32);
const totalKey = Buffer.of(0, 0, 1);
const home = { clusterId: "east", bootstrap: "east:1", registry: "" };

type GatewayOptions = Partial<FailoverOptions> & { readonly keys?: readonly Buffer[] };

export async function atSite(work: (site: Site) => Promise<void>, brokerCount = 1): Promise<void> {
  const world = new SimWorld(1, { keepsTrace: false });
  const sites = new Sites(world, brokerCount, 0);
  let isDone = false;
  const run = async (): Promise<void> => {
    try {
      for (const node of sites.nodes) node.format();
      await sites.startAll();
      await work(new Site(sites));
    } finally {
      isDone = true;
    }
  };
  await Promise.all([run(), world.runUntil(600_000, () => isDone)]);
}

export class Site {
  readonly sites: Sites;
  readonly client: ClientOptions;
  readonly admin: Admin;
  /** The disk that all gateways see. */
  readonly shared = new MemoryDisk();
  #gatewayCount = 0;

  constructor(sites: Sites) {
    this.sites = sites;
    this.client = sites.optionsOf(sites.east);
    this.admin = new Admin(this.client);
  }

  async start(options: GatewayOptions = {}): Promise<Gateway> {
    const gateway = new Gateway(this, new ClusterProcess(`gateway-${++this.#gatewayCount}`), options);
    await gateway.failover.start(30_000);
    return gateway;
  }

  /** Starts a gateway with a job that has counted to 1000. */
  async startBusy(options: GatewayOptions = {}, statement?: string): Promise<Gateway> {
    const gateway = await this.start(options);
    await gateway.submit(jobId, statement);
    await gateway.checkpoint("1000");
    return gateway;
  }

  until(isReached: () => boolean, msMax = 30_000): Promise<void> {
    return this.sites.until(msMax, () => (isReached() ? null : `still false: ${isReached}`));
  }

  async endOf(topic: string): Promise<number> {
    return (await this.admin.listOffsets([{ topic, partition: 0, spec: "latest" }]))[0]!.offset;
  }
}

export class Gateway {
  readonly process: ClusterProcess;
  readonly disk: FailoverOptions["disk"];
  readonly failover: Failover;
  readonly jobs = new Map<string, { readonly store: StateStore; readonly mirrored: MirroredJob }>();
  obstacles: ReadonlyMap<string, string> = new Map();

  constructor({ shared, sites }: Site, process: ClusterProcess, { keys = [], ...options }: GatewayOptions) {
    const { world } = sites;
    const cluster = sites.optionsOf(sites.east, process);
    const ports = {
      clock: world.clockOf(process),
      timers: world.timersOf(process),
      random: world.random,
      logger: silentLogger,
    };
    this.process = process;
    this.disk = options.disk ?? new MemoryDisk();
    this.disk.makeDirectory("/jobs");
    this.failover = new Failover({
      ...ports,
      cluster,
      admin: new Admin(cluster),
      disk: this.disk,
      directory: "/jobs",
      catalogDirectory: "/catalog",
      group: null,
      place: null,
      replacedChainsMax: 2,
      retentionMs: 0,
      url: process.name,
      files: new ChunkFiles(shared, () => {
        throw new Error("the site has no bucket");
      }),
      texts: new TextGuard({ ...ports, keys: () => keys }),
      isRehearsal: () => false,
      findHome: async () => home,
      jobs: {
        resume: (obstacles) => this.#resume(obstacles),
        abandon: () => this.#closeJobs(),
        isExpected: () => false,
        onEndedEarlier() {},
      },
      ...options,
    });
  }

  get total(): string | undefined {
    return this.jobs.get(jobId)?.store.get(totalKey)?.toString();
  }

  get stored(): Checkpoints {
    return new Checkpoints(this.jobs.get(jobId)!.store);
  }

  async submit(id: string, statement = "INSERT"): Promise<void> {
    await this.failover.beforeJob();
    const script = withHome(JSON.stringify({ settings: {}, statements: [statement] }), home);
    new Checkpoints(this.#open(id)).describe(script, "UTC");
    await this.failover.save(false);
  }

  async checkpoint(total: string): Promise<void> {
    const { stored } = this;
    const changes = new ChangeList();
    changes.push({ key: totalKey, value: Buffer.from(total) });
    const positions = new Map([["sales-0", total.length]]);
    await stored.save({ number: stored.last + 1, changes: changes.blocks(), positions, saved: [null], prepared: [] });
    await stored.flush();
  }

  async end(kept: string | null): Promise<void> {
    const { mirrored } = this.jobs.get(jobId)!;
    await this.#closeJobs();
    await mirrored.end(kept);
    await this.disk.removeAsync(`/jobs/${jobId}`);
  }

  close(): Promise<void> {
    return this.failover.close(() => this.#closeJobs());
  }

  #open(id: string): StateStore {
    const mirrored = this.failover.open({ id, name: "revenue", place: null });
    const store = mirrored.wrap(openDiskStore(`/jobs/${id}`, { disk: this.disk, isOnlyCopy: true }));
    this.jobs.set(id, { store, mirrored });
    return store;
  }

  async #resume(obstacles: ReadonlyMap<string, string>): Promise<void> {
    this.obstacles = obstacles;
    for (const id of jobFoldersIn(this.disk, "/jobs"))
      if (!obstacles.has(id) && !this.jobs.has(id)) await this.#open(id).flush();
  }

  async #closeJobs(): Promise<void> {
    for (const { store } of this.jobs.values()) await store.close();
    this.jobs.clear();
  }
}
