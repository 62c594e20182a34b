// The bucket of a simulated cluster, with its faults, and an operator who switches topics to it and back.
import { Admin } from "@blumfeld/client";
import { batchRefreshCrc, wholeSizeAt } from "@blumfeld/core/model";
import { type RemoteStorage, RemoteStorageError } from "@blumfeld/core/tiering";
import { InvariantBroken, type SimProcess, type SimWorld } from "../world.ts";
import type { Load, SimClients } from "./load/load.ts";

export const bucketSettings = {
  "remote.log.storage.system.enable": true,
  "blumfeld.replication.via": "bucket",
  "blumfeld.replication.bucket.window.ms": 40,
  "blumfeld.replication.bucket.window.bytes": 4096,
  "blumfeld.replication.bucket.bytes.per.second.min": 0,
  "blumfeld.replication.bucket.keep.ms": 20_000,
};

const delayMsMax = 5000;

/** Makes the first batch another one that is sound in itself, so that only the checksum in its pointer can tell. */
function alterFirstBatch(bytes: Buffer): void {
  const sizeBytes = wholeSizeAt(bytes, 0);
  if (sizeBytes < 0) return;
  // The last record ends with its value and the count of its headers.
  bytes[sizeBytes - 2]! ^= 1;
  batchRefreshCrc(bytes, 0);
}

export class SimBucket {
  hasFaults: boolean;
  readCount = 0;
  private readonly world: SimWorld;
  private readonly objects = new Map<string, { readonly bytes: Buffer; readonly modifiedMs: number }>();
  private readonly everStored = new Set<string>();
  /** For the node with this name, or for all. */
  private outage = { node: null as string | null, untilMs: 0 };

  constructor(world: SimWorld, hasFaults: boolean) {
    this.hasFaults = hasFaults;
    this.world = world;
  }

  storageOf(process: SimProcess): RemoteStorage {
    const { everStored, objects, world } = this;
    return {
      place: "the simulated bucket",
      put: async (key, source) => {
        const bytes = Buffer.alloc(source.sizeBytes);
        await source.readAsync(bytes, 0);
        await this.request(process, () => {
          everStored.add(key);
          if (!this.goesWrong()) objects.set(key, { bytes, modifiedMs: world.clockOf(process).wallMs() });
        });
      },
      read: async (key, target, position) => {
        if (!everStored.has(key))
          world.at(0, null, () => {
            throw new InvariantBroken(`${process.name} was pointed to ${key} before it was stored`);
          });
        const count = (await this.request(process, () => this.bytesOf(key))).copy(target, 0, position);
        this.readCount++;
        if (this.goesWrong()) {
          if (world.chance(0.5)) alterFirstBatch(target.subarray(0, count));
          else target[world.below(count)]! ^= 1;
        }
        return this.goesWrong() ? world.below(count) : count;
      },
      readWhole: (key) => this.request(process, () => this.bytesOf(key)),
      remove: (keys) => this.request(process, () => void keys.map((key) => objects.delete(key))),
      async *list(folder) {
        for (const [key, { modifiedMs }] of objects) if (key.startsWith(folder)) yield { key, modifiedMs };
      },
      close() {},
    };
  }

  private bytesOf(key: string): Buffer {
    const object = this.objects.get(key);
    if (object === undefined) throw new RemoteStorageError(`${key} does not exist`, { isMissing: true });
    return object.bytes;
  }

  private goesWrong(): boolean {
    return this.hasFaults && this.world.chance(0.01);
  }

  private async request<Result>(process: SimProcess, work: () => Result): Promise<Result> {
    const { world } = this;
    const travel = () =>
      new Promise<void>((resolve) => world.at(world.below(this.goesWrong() ? delayMsMax : 30), process, resolve));
    if (this.goesWrong() && world.chance(0.15))
      this.outage = { node: world.chance(0.5) ? process.name : null, untilMs: world.nowMs + world.below(delayMsMax) };
    await travel();
    const isAway = world.nowMs < this.outage.untilMs && (this.outage.node ?? process.name) === process.name;
    if (isAway || this.goesWrong()) throw new RemoteStorageError("503 Service Unavailable");
    const result = work();
    await travel();
    if (this.goesWrong()) throw new RemoteStorageError("the response was lost");
    return result;
  }
}

export function switching(world: SimWorld, bucket: SimBucket, clients: SimClients, loads: readonly Load[]): Load {
  const topics = loads.flatMap((load) => load.topics);
  return {
    topics: [],
    confirmedCount: 0,
    start: () =>
      clients.run("switcher", async (options, process) => {
        const admin = new Admin(options);
        while (bucket.hasFaults) {
          await clients.sleep(process, world.between(500, 3000));
          const { name } = world.pick(topics)!;
          const value = world.chance(0.3) ? "direct" : "bucket";
          const changes = [{ name: "blumfeld.replication.via", value, operation: "set" } as const];
          const [outcome] = await Promise.allSettled([admin.alterConfigs([{ type: "topic", name, changes }])]);
          world.trace.add(`${name} goes via ${value}: ${outcome.status}`);
        }
        await admin.close();
      }),
    finish() {
      bucket.hasFaults = false;
    },
    open: () => null,
    judge: () => world.trace.add(`${bucket.readCount} reads of the bucket`),
  };
}
