// The two job queues of the benchmark behind one interface. Each has its server in a process of its own, and its defaults.
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer, ShareConsumer } from "@blumfeld/client";
import { startRedis } from "../../compat/connect/queue-servers.ts";
import { npmPackages } from "../../compat/runner/npm.ts";
import { startSubject } from "../subject.ts";

export interface JobQueue {
  send(jobs: readonly string[]): Promise<unknown>;
  /** Starts a worker, and returns the function that stops it. */
  work(concurrency: number, handle: (job: string) => Promise<unknown>): () => Promise<void>;
}

export interface JobSystem extends AsyncDisposable {
  open(name: string): Promise<JobQueue>;
}

export async function startBlumfeld(): Promise<JobSystem> {
  const subject = await startSubject("blumfeld");
  const bootstrapServers = subject.broker.bootstrap;
  const producer = new Producer({ bootstrapServers });
  return {
    async open(topic) {
      await using admin = new Admin({ bootstrapServers });
      await admin.createTopic({ name: topic, partitions: 1 });
      return {
        send: (jobs) => producer.send(jobs.map((value) => ({ topic, value }))),
        work(concurrency, handle) {
          const worker = new ShareConsumer({ bootstrapServers, groupId: topic, autoOffsetReset: "earliest" });
          worker.subscribe([topic]);
          const retry = { deadLetter: `${topic}.dead` };
          const running = worker.run({ concurrency, retry, eachMessage: (job) => handle(job.valueText()!) });
          return () => worker.close().then(() => running);
        },
      };
    },
    async [Symbol.asyncDispose]() {
      await producer.close();
      await subject.stop();
    },
  };
}

/** What the benchmark uses of BullMQ, which is installed only for it. */
interface Bullmq {
  Queue: new (
    name: string,
    options: object,
  ) => {
    addBulk(jobs: object[]): Promise<unknown>;
    add(name: string, data: string): Promise<unknown>;
    close(): Promise<void>;
  };
  Worker: new (
    name: string,
    handle: (job: { data: string }) => Promise<unknown>,
    options: object,
  ) => { close(): Promise<void> };
}

export async function startBullmq(): Promise<JobSystem> {
  const installed = await npmPackages("bullmq", { bullmq: "5" });
  const { Queue, Worker } = createRequire(join(installed, "package.json"))("bullmq") as Bullmq;
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bullmq-"));
  const redis = await startRedis(folder);
  // This is Redis's default. The broker does not sync each job either.
  await redis.ask("CONFIG", "SET", "appendfsync", "everysec");
  const connection = { host: "127.0.0.1", port: Number(redis.port) };
  const queues: InstanceType<Bullmq["Queue"]>[] = [];
  return {
    async open(name) {
      const queue = new Queue(name, { connection });
      queues.push(queue);
      return {
        send: (jobs) =>
          jobs.length === 1 ? queue.add("job", jobs[0]!) : queue.addBulk(jobs.map((data) => ({ name: "job", data }))),
        work(concurrency, handle) {
          const worker = new Worker(name, ({ data }) => handle(data), { connection, concurrency });
          return () => worker.close();
        },
      };
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(queues.map((queue) => queue.close()));
      await redis.kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
