// Starts an S3 server, SeaweedFS from conda-forge, with new data in a temporary folder, on loopback. A test may kill it and start it again.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { S3Objects } from "@blumfeld/host/remote";
import { compatDir } from "../runner/cache.ts";
import { fetchFromConda } from "../runner/conda.ts";
import { freePort, mustRun, type Service, startService } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";

const keys = { accessKeyId: "key", secretAccessKey: "secret" };
const bucket = "lake";
const startMsMax = 120_000;

export interface LakeServer extends AsyncDisposable {
  /** The settings with which the S3 connectors find the bucket. */
  readonly settings: Readonly<Record<string, string>>;
  readonly objects: S3Objects;
  /** Returns all objects whose keys begin with `prefix`, by key. */
  read(prefix: string): Promise<Map<string, Buffer>>;
  kill(): Promise<void>;
  start(): Promise<void>;
}

export const fetchSeaweed = async (): Promise<string> => join(await fetchFromConda("seaweedfs", "seaweedfs"), "weed");

/** Returns the path of a Python that has readers of Avro and Parquet. */
export const fetchLakeReaders = (): Promise<string> =>
  pythonFor("lake-venv", join(compatDir, "connect", "lake-requirements.txt"));

export async function startLake(parent = tmpdir()): Promise<LakeServer> {
  const weed = await fetchSeaweed();
  const folder = mkdtempSync(join(parent, "blumfeld-lake-"));
  const identity = { name: "test", credentials: [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }] };
  const login = join(folder, "s3.json");
  writeFileSync(login, JSON.stringify({ identities: [{ ...identity, actions: ["Admin", "Read", "Write", "List"] }] }));
  const port = await freePort();
  const ports = [`-s3.port=${port}`, "-s3.port.iceberg=0", `-s3.port.grpc=${await freePort()}`];
  for (const part of ["master", "volume", "filer"])
    ports.push(`-${part}.port=${await freePort()}`, `-${part}.port.grpc=${await freePort()}`);
  const place = [
    "-ip=127.0.0.1",
    "-ip.bind=127.0.0.1",
    `-dir=${folder}`,
    "-master.volumeSizeLimitMB=1024",
    "-volume.max=60",
  ];
  const logFile = join(folder, "server.log");
  const endpoint = `http://127.0.0.1:${port}`;
  const objects = new S3Objects({ bucket, prefix: "", endpoint, region: null, isPathStyle: true, credentials: keys });
  let service: Service | null = null;
  const start = async (): Promise<void> => {
    service = startService(
      weed,
      ["server", "-master.telemetry=false", ...place, "-s3", `-s3.config=${login}`, ...ports],
      { logFile },
    );
    for (const untilMs = performance.now() + startMsMax; ; await delay(200)) {
      if (performance.now() > untilMs)
        throw new Error(`SeaweedFS does not answer:\n${readFileSync(logFile, "utf8").slice(-2000)}`);
      const create = ["-s", "-o", join(folder, "answer"), "-w", "%{http_code}", "--aws-sigv4", "aws:amz:us-east-1:s3"];
      const login = ["--user", `${keys.accessKeyId}:${keys.secretAccessKey}`, "-X", "PUT", `${endpoint}/${bucket}`];
      const status = await mustRun("curl", [...create, ...login]).catch(() => "");
      if (/^(200|409)/.test(status.trim())) return;
    }
  };
  await start();
  return {
    settings: {
      "s3.bucket.name": bucket,
      "store.url": endpoint,
      "aws.access.key.id": keys.accessKeyId,
      "aws.secret.access.key": keys.secretAccessKey,
    },
    objects,
    start,
    async read(prefix) {
      const found = new Map<string, Buffer>();
      for (let after: string | null = null; ;) {
        const listed = await objects.list(prefix, after);
        if (listed.length === 0) return found;
        for (const { key } of listed) {
          const chunks: Buffer[] = [];
          for await (const chunk of objects.read(key)) chunks.push(chunk);
          found.set(key, Buffer.concat(chunks));
        }
        after = listed.at(-1)!.key;
      }
    },
    async kill() {
      await service?.kill();
    },
    async [Symbol.asyncDispose]() {
      objects.close();
      await service?.kill();
      rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
    },
  };
}
