// What all work with a bucket needs: a bucket behind a distance, and a broker nearby.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { S3Place } from "@blumfeld/host/remote";
import { startBroker } from "blumfeld";
import { BucketDouble } from "../../../support/connect/bucket-double.ts";
import { DistantPeer } from "../../../support/distant-peer.ts";
import type { Counts } from "../work.ts";

export interface Cost extends Counts {
  readonly calls: number;
  readonly seconds: number;
  readonly downloadedBytes: number;
}

export const credentials = { accessKeyId: "test", secretAccessKey: "test" };
/** The only bucket that `BucketDouble` has. */
export const bucketName = "lake";

export class DistantBucket implements AsyncDisposable {
  readonly double: BucketDouble;
  readonly #peer: DistantPeer;

  private constructor(double: BucketDouble, peer: DistantPeer) {
    this.double = double;
    this.#peer = peer;
  }

  static async start(): Promise<DistantBucket> {
    const double = await BucketDouble.start();
    return new DistantBucket(double, await DistantPeer.start(Number(new URL(double.url).port)));
  }

  get endpoint(): string {
    return `http://127.0.0.1:${this.#peer.port}`;
  }

  get place(): S3Place {
    return { bucket: bucketName, prefix: "", endpoint: this.endpoint, region: null, credentials, isPathStyle: true };
  }

  /** The bucket has this distance only during the work. */
  async costOf(roundTripMs: number, work: () => Promise<unknown>): Promise<Cost> {
    const callsBefore = this.double.callCount;
    const beganMs = performance.now();
    this.#peer.begin(roundTripMs);
    await work();
    const seconds = (performance.now() - beganMs) / 1000;
    const { downloadedBytes, roundTrips } = this.#peer;
    this.#peer.begin(0);
    return { roundTrips, calls: this.double.callCount - callsBefore, seconds, downloadedBytes };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#peer[Symbol.dispose]();
    await this.double[Symbol.asyncDispose]();
  }
}

export async function withBroker<Result>(
  properties: Record<string, string | number>,
  work: (bootstrapServers: string) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-distance-"));
  try {
    await using broker = await startBroker({ port: 0, dataDirectory: join(folder, "data"), properties });
    return await work(broker.bootstrap);
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  }
}
