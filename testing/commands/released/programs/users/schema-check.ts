// Relies on its schema to keep an invalid weight out of the topic.
import { KafkaError, Producer, topic } from "@blumfeld/client";

const validate = (value: unknown) =>
  Number(value) > 0 ? { value: Number(value) } : { issues: [{ message: "too light" }] };
const weights = topic<number>("weights", { "~standard": { version: 1, validate } });
await using producer = new Producer({ bootstrapServers: process.argv[2]! });
for (const value of [-1, 2]) {
  try {
    await producer.send({ topic: weights, value });
  } catch (error) {
    if (!(error instanceof KafkaError) || !error.message.includes("too light")) throw error;
  }
}
