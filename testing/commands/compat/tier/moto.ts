// An S3 server for tests: moto from PyPI, in an environment of its own. It keeps its objects in memory.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { compatDir } from "../runner/cache.ts";
import { freePort, type Service, startService } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";

export interface S3Server {
  readonly endpoint: string;
  readonly service: Service;
}

const readyMsMax = 120_000;

export async function startMoto(logFile: string): Promise<S3Server> {
  const python = await pythonFor("moto-venv", join(compatDir, "tier", "requirements.txt"));
  const port = await freePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const service = startService(python, ["-m", "moto.server", "-H", "127.0.0.1", "-p", `${port}`], {
    cwd: compatDir,
    logFile,
  });
  for (const startedMs = performance.now(); ; await sleep(100)) {
    if (service.exitCode() !== undefined) throw new Error(`moto ended:\n${readFileSync(logFile, "utf8").slice(-2000)}`);
    if (performance.now() - startedMs > readyMsMax) throw new Error("moto does not answer");
    const answer = await fetch(endpoint).catch(() => null);
    if (answer !== null) return { endpoint, service };
  }
}

/** Creates a bucket. moto accepts that without credentials. */
export async function makeBucket(endpoint: string, bucket: string): Promise<void> {
  const answer = await fetch(`${endpoint}/${bucket}`, { method: "PUT" });
  if (!answer.ok) throw new Error(`no bucket: ${answer.status} ${await answer.text()}`);
}

export function s3Properties(endpoint: string, bucket: string): Record<string, string | number> {
  return {
    "remote.log.storage.system.enable": "true",
    "rsm.config.storage.s3.bucket.name": bucket,
    "rsm.config.storage.s3.endpoint.url": endpoint,
    "rsm.config.storage.s3.path.style.access.enabled": "true",
    "rsm.config.storage.aws.access.key.id": "test",
    "rsm.config.storage.aws.secret.access.key": "test",
    "rlmm.config.remote.log.metadata.topic.num.partitions": 5,
    "remote.log.manager.task.interval.ms": 500,
    "log.retention.check.interval.ms": 500,
    "log.segment.delete.delay.ms": 100,
  };
}
