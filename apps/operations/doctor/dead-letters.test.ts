// Tests which topics the doctor names for their dead letters.
import { Admin, Producer } from "@blumfeld/client";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, onTestFinished, test } from "vitest";
import { checkDeadLetters } from "./dead-letters.ts";

test("only recent dead letters count, and neither retries nor other records", async () => {
  const broker = await startSubject({});
  onTestFinished(() => broker.close());
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  const timestamp = Date.now();
  const places = ["deadlines", "dead", "errors.billing.retry-1"].map((topic) => ({ topic, partition: 0 }));
  for (const place of places) {
    const key = place.topic === "deadlines" ? "other" : "__dlq.errors.topic";
    await producer.send({ ...place, timestamp, value: "x", headers: { [key]: "orders" } });
  }
  expect(await checkDeadLetters(admin, places, timestamp + 86_400_000)).toMatchObject([
    { level: "warning", text: "the topic dead has got dead letters in the last 24 hours" },
  ]);
  expect(await checkDeadLetters(admin, places, timestamp + 86_400_001)).toEqual([]);
});
