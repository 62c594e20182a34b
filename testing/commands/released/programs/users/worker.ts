// Copies so many messages of a topic to TOPIC.done, and fails at one value. The worker of "ledger" keeps its position in a
// file, and ignores what lies before it.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { Consumer, Producer } from "@blumfeld/client";

const [bootstrapServers, topic, count, failing] = process.argv.slice(2) as [string, string, string, string?];
const positionFile = topic === "ledger" ? "ledger.position" : null;
await using producer = new Producer({ bootstrapServers });
await using consumer = new Consumer({ bootstrapServers, groupId: topic, autoOffsetReset: "earliest" });
const stop = new AbortController();
let callCount = 0;
consumer.subscribe([topic]);
await consumer.run({
  signal: stop.signal,
  retry: { attempts: 1, deadLetter: `${topic}.dead` },
  async eachMessage(message) {
    if (++callCount === Number(count)) stop.abort();
    const value = message.valueText();
    if (positionFile && existsSync(positionFile) && message.offset < Number(readFileSync(positionFile, "utf8"))) return;
    if (value === failing) throw new Error(`${value} cannot be handled yet`);
    await producer.send({ topic: `${topic}.done`, value });
    if (positionFile) writeFileSync(positionFile, `${message.offset + 1}`);
  },
});
