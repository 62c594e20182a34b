// `node --expose-gc PROGRAM TOPIC LOGIN BUFFER_BYTES` prints how much memory a consumer's unread records hold.
import { Consumer, Producer } from "@blumfeld/client";

const recordCount = 400;
const [topic, loginText, bufferBytes] = process.argv.slice(2) as [string, string, string];
const login: { bootstrapServers: string } = JSON.parse(loginText);

function bytesInBuffers(): number {
  // The second collection waits until the buffers that the first has found are freed.
  globalThis.gc!();
  globalThis.gc!();
  return process.memoryUsage().arrayBuffers;
}

await using producer = new Producer({ ...login, lingerMs: 0 });
await using consumer = new Consumer({ ...login, bufferBytes: Number(bufferBytes) });
await consumer.assignTopics([topic], "beginning");
const messages = consumer.messages()[Symbol.asyncIterator]();
await producer.send({ topic, value: "first" });
await messages.next();
for (let index = 0; index < recordCount; index++) {
  await producer.send({ topic, value: `${index}` });
  // The rest of a program uses Node's pool of buffers too, so each response lands in another block.
  for (let third = 0; third < 3; third++) Buffer.allocUnsafe(Math.floor(Buffer.poolSize / 3));
}
const bytesWhileBehind = bytesInBuffers();
for (let index = 0; index < recordCount; index++) await messages.next();
console.log(`held ${bytesWhileBehind - bytesInBuffers()}`);
await messages.return?.();
