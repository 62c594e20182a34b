// The processes under test in the standby's simulation: the standbys and the backup, which copy from a cluster.
import { Backup } from "@blumfeld/standby/backup";
import { Standby } from "@blumfeld/standby/standby";
import type { SimWorld } from "../world.ts";
import { invoices } from "./invoices.ts";
import { orders, payments } from "./shop.ts";
import { Daemon, type Site, type Sites } from "./sites.ts";

/** This topic is created while the standby runs, and loses its first records. */
export const clicks = "clicks";
export const topics = [orders, payments, invoices, clicks];
export const selection = { topics, excluded: [] };

export class Copiers {
  readonly daemons: Daemon[] = [];
  /** What the backup has claimed, and when. */
  readonly claims: { readonly atMs: number; readonly completeMs: number }[] = [];
  readonly #world: SimWorld;
  readonly #sites: Sites;
  #backup: Backup | null = null;

  constructor(sites: Sites) {
    this.#world = sites.world;
    this.#sites = sites;
  }

  /** The time up to which the backup claims to have everything, or null if it claims nothing yet. */
  get backupCompleteMs(): number | null {
    return this.#backup?.status.completeMs ?? null;
  }

  startStandby(name: string, source: Site, target: Site): Daemon {
    const sites = this.#sites;
    const daemon = new Daemon(sites, name, async (process) => {
      const logger = this.#world.loggerOf(process);
      const standby = await Standby.start({
        source: sites.optionsOf(source, process),
        target: sites.optionsOf(target, process),
        selection,
        logger,
      });
      await standby.ended;
    });
    this.daemons.push(daemon);
    return daemon;
  }

  startBackup(): Daemon {
    const sites = this.#sites;
    const world = this.#world;
    const times = {
      intervalMs: world.pick([300, 1_000, 3_000]) ?? 1_000,
      retentionMs: world.chance(0.3) ? 12_000 : Number.POSITIVE_INFINITY,
    };
    const daemon = new Daemon(sites, "backup", async (process) => {
      const options = {
        source: sites.optionsOf(sites.east, process),
        store: sites.storeOf(process),
        selection,
        logger: world.loggerOf(process),
      };
      this.#backup = await Backup.open({ ...options, ...times });
      await this.#backup.run();
    });
    this.daemons.push(daemon);
    return daemon;
  }
}
