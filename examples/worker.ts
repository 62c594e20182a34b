// A worker in a consumer group. Payments that fail temporarily are retried a little later, while others continue. Payments that cannot succeed go to a dead
// letter topic and are replayed once the cause is fixed.
import { Admin, Consumer, json, Producer, replayDeadLetters, topic } from "@blumfeld/client";

interface Payment {
  readonly id: number;
  readonly account: string;
}

const bootstrapServers = process.env.BOOTSTRAP_SERVERS ?? "localhost:9092";
/** Names for this run only, so that the program can run again. The topics are deleted at the end. */
const run = Date.now().toString(36);
const payments = topic<Payment>(`payments-${run}`, json<Payment>());
const deadLetter = `${payments.name}.dead`;

const admin = new Admin({ bootstrapServers });
await admin.createTopic({ name: payments.name, partitions: 2 });

const producer = new Producer({ bootstrapServers });
const accounts = ["ada", "ben", "busy", "closed", "eve"];
await producer.send(accounts.map((account, id) => ({ topic: payments, key: account, value: { id, account } })));
await producer.close();

const closedAccounts = new Set(["closed"]);
const tries = new Map<string, number>();
const paid: string[] = [];

function pay({ account }: Payment): void {
  tries.set(account, (tries.get(account) ?? 0) + 1);
  if (account === "busy" && tries.get(account) === 1) throw new Error("the bank is busy");
  if (closedAccounts.has(account)) throw new RangeError("the account is closed");
  paid.push(account);
}

/** Consumes payments until `isOver` returns true. Default: until `count` payments have succeeded. */
async function workUntil(count: number, isOver = () => paid.length === count): Promise<void> {
  const consumer = new Consumer({ bootstrapServers, groupId: `payer-${run}`, autoOffsetReset: "earliest" });
  consumer.subscribe([payments]);
  const stop = new AbortController();
  const watch = setInterval(() => isOver() && stop.abort(), 20);
  await consumer.run({
    concurrency: 4,
    signal: stop.signal,
    eachMessage: payments.handler((payment) => pay(payment.value)),
    retry: { topics: true, delays: [100, 200], deadLetter, isRetriable: (error) => !(error instanceof RangeError) },
  });
  clearInterval(watch);
  await consumer.close();
}

await workUntil(4, () => paid.length === 4 && tries.has("closed"));
console.log(`paid: ${[...paid].sort().join(", ")}; busy was tried ${tries.get("busy")} times`);

closedAccounts.clear();
const { sent } = await replayDeadLetters({ bootstrapServers, deadLetter, audience: "group" });
console.log(`${sent} dead letter replayed`);
await workUntil(5);
console.log(`paid at last: ${paid.at(-1)}`);
// All topics of this run, including those that the client created for retries and dead letters.
const made = (await admin.listTopics()).map(({ name }) => name).filter((name) => name.includes(run));
await admin.deleteTopics(made);
await admin.close();

// prints
// paid: ada, ben, busy, eve; busy was tried 2 times
// 1 dead letter replayed
// paid at last: closed
