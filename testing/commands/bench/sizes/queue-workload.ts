// A queue whose jobs all wait before its worker starts. The broker is measured.
import { Admin, Producer, ShareConsumer } from "@blumfeld/client";
import { startSubject } from "../subject.ts";
import { type Cost, type SmallHeaps, until } from "./cost.ts";

const topic = "jobs";
const sentAtOnce = 10_000;

export async function measureQueue(jobCount: number, heaps: SmallHeaps): Promise<Cost[]> {
  const subject = await startSubject("blumfeld");
  try {
    const { bootstrap, pid } = subject.broker;
    return [await heaps.costOf(pid, jobCount, () => fillAndDrain(bootstrap, jobCount))];
  } finally {
    await subject.stop();
  }
}

async function fillAndDrain(bootstrapServers: string, jobCount: number): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  await until("the broker is registered", async () => (await admin.describeCluster()).nodes.length > 0);
  await admin.createTopic({ name: topic, partitions: 1 });
  await using producer = new Producer({ bootstrapServers });
  for (let from = 0; from < jobCount; from += sentAtOnce)
    await producer.send(Array.from({ length: sentAtOnce }, (_, at) => ({ topic, value: String(from + at) })));
  const done = new Set<string>();
  const worker = new ShareConsumer({ bootstrapServers, groupId: topic, autoOffsetReset: "earliest" });
  worker.subscribe([topic]);
  const running = worker.run({
    concurrency: 100,
    retry: { deadLetter: `${topic}.dead` },
    eachMessage: async (job) => void done.add(job.valueText()!),
  });
  try {
    await Promise.race([running, until("all jobs are done", async () => done.size === jobCount)]);
  } finally {
    await worker.close();
  }
}
