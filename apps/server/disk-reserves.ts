// Gives each data directory of a node its reserve, the metadata's directory included, and measures their space every second.
import type { Clock, Disk, Logger, Random, TimerHandle, Timers } from "@blumfeld/core/base";
import { DirectorySpace, type LogSpace, ReservingDisk, unlimitedSpace } from "@blumfeld/core/log";
import type { BrokerSettings } from "@blumfeld/core/model/settings";

const measureIntervalMs = 1_000;

export interface DiskReservesPorts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

export class DiskReserves {
  /** The disk for all parts of the node. It draws on the reserves when it is full. */
  readonly disk: Disk;
  readonly #spaces: readonly DirectorySpace[];
  readonly #timers: Timers;
  #timer: TimerHandle | null = null;

  constructor(settings: BrokerSettings, ports: DiskReservesPorts, isInMemory: boolean) {
    const { logDirectories, metadataLogDirectory } = settings.shape;
    const reserveBytes = isInMemory ? 0 : settings.get("blumfeld.log.reserve.bytes");
    const paths = reserveBytes === 0 ? [] : [...new Set([...logDirectories, metadataLogDirectory])];
    this.#spaces = paths.map((path) => new DirectorySpace({ ...ports, reserveBytes }, path));
    this.#timers = ports.timers;
    this.disk = paths.length === 0 ? ports.disk : new ReservingDisk(ports.disk, this.#spaces);
  }

  readonly spaceOf = (directory: string): LogSpace =>
    this.#spaces.find(({ path }) => path === directory) ?? unlimitedSpace;

  /** Call this when the directories are locked and formatted, because it writes the reserves' files into them. */
  start(): void {
    if (this.#spaces.length === 0) return;
    for (const space of this.#spaces) void space.tick();
    this.#timer = this.#timers.after(measureIntervalMs, () => this.start());
  }

  async close(): Promise<void> {
    this.#timer?.cancel();
    await Promise.all(this.#spaces.map((space) => space.close()));
  }
}
