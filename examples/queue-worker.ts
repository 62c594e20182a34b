// A queue as a share group (Kafka 4.2 or newer). Three workers take jobs from one partition. Each job goes to one of them, and a failed job is tried
// again.
import { Admin, Producer, ShareConsumer } from "@blumfeld/client";

const bootstrapServers = process.env.BOOTSTRAP_SERVERS ?? "localhost:9092";
/** Names for this run only, so that the program can run again. The topic is deleted at the end. */
const run = Date.now().toString(36);
const mails = `mails-${run}`;
const mailers = `mailers-${run}`;
const count = 60;

const admin = new Admin({ bootstrapServers });
await admin.createTopic({ name: mails, partitions: 1 });

const producer = new Producer({ bootstrapServers });
await producer.send(Array.from({ length: count }, (_, at) => ({ topic: mails, value: `mail ${at}` })));
await producer.close();

const sent: string[] = [];
const failed = new Set<string>();
const stop = new AbortController();

async function send(mail: string): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, 5));
  if (mail.endsWith("7") && !failed.has(mail)) {
    failed.add(mail);
    throw new Error("the mail server hung up");
  }
  sent.push(mail);
  if (sent.length === count) stop.abort();
}

const workers = [1, 2, 3].map(
  () => new ShareConsumer({ bootstrapServers, groupId: mailers, autoOffsetReset: "earliest" }),
);
await Promise.all(
  workers.map(async (worker) => {
    worker.subscribe([mails]);
    await worker.run({
      concurrency: 4,
      signal: stop.signal,
      eachMessage: (message) => send(message.valueText()!),
      retry: { attempts: 3, delays: [50] },
    });
    await worker.close();
  }),
);
console.log(
  `${new Set(sent).size} mails sent, ${sent.length - new Set(sent).size} of them twice; ${failed.size} needed a second try`,
);
await admin.deleteTopic(mails);
await admin.close();

// prints
// 60 mails sent, 0 of them twice; 6 needed a second try
