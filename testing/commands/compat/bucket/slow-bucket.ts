// SeaweedFS behind a proxy that makes it as slow as a cloud's store, counts requests, and can freeze.

import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import type { Readable, Writable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { freeChunk, leanAgents } from "@blumfeld/host/lean-reads";
import { startLake } from "../connect/lake.ts";

/** The least time until the response to such a request begins. */
export const latencyMs = { PUT: 100, GET: 50 };

/** Sends all topics through the bucket, however little they get. */
export const bucketByDefault = {
  "blumfeld.replication.via": "bucket",
  "blumfeld.replication.bucket.bytes.per.second.min": 0,
};

/** With `pipe`, collecting the garbage would take half a core from the brokers. */
function pass(from: Readable, to: Writable): void {
  from.on("data", (chunk: Buffer) => to.write(chunk, (error) => error ?? freeChunk(chunk))).on("end", () => to.end());
}

/** `parent`: where the store has its files. */
export async function startSlowBucket(parent?: string) {
  const lake = await startLake(parent);
  const { settings } = lake;
  // The first write waits until the server has made its volumes, and the second until about 20 s after its start.
  // Brokers would take that for a failing bucket, and replicate directly.
  for (const key of ["first", "second"]) await lake.objects.put(key, Buffer.alloc(1024 * 1024));
  const agent = leanAgents().httpAgent;
  const proxy = createServer((incoming, outgoing) => {
    const { headers, method, url } = incoming;
    if (bucket.isFrozen) return;
    const isCounted = method === "PUT" || method === "GET";
    if (isCounted && url!.includes("/transit/")) bucket.counts[method]++;
    const due = delay(isCounted ? bucket.latencyMs[method] : 0);
    const passed = request(settings["store.url"]! + url, { agent, method, headers }, (response) => {
      response.on("error", () => outgoing.destroy());
      void due.then(() => pass(response, outgoing.writeHead(response.statusCode!, response.headers)));
    });
    outgoing.on("close", () => outgoing.writableFinished || passed.destroy());
    pass(
      incoming,
      passed.on("error", () => outgoing.destroy()),
    );
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const bucket = {
    isFrozen: false,
    latencyMs,
    /** Of the objects for replication. */
    counts: { PUT: 0, GET: 0 },
    properties: {
      "remote.log.storage.system.enable": "true",
      "rsm.config.storage.s3.bucket.name": settings["s3.bucket.name"]!,
      "rsm.config.storage.s3.region": "us-east-1",
      "rsm.config.storage.s3.endpoint.url": `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
      "rsm.config.storage.s3.path.style.access.enabled": "true",
      "rsm.config.storage.aws.access.key.id": settings["aws.access.key.id"]!,
      "rsm.config.storage.aws.secret.access.key": settings["aws.secret.access.key"]!,
    },
    async [Symbol.asyncDispose](): Promise<void> {
      proxy.close().closeAllConnections();
      agent.destroy();
      await lake[Symbol.asyncDispose]();
    },
  };
  return bucket;
}
