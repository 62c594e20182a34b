import { expect, test } from "vitest";
import { checkDelayedTopics } from "./delayed-topics.ts";

test("only a broker that responds without our settings is named, with its delayed topics", async () => {
  const describeConfigs = async ([resource]: readonly { name: string }[]) => {
    if (resource!.name === "3") throw new Error("no response");
    return [{ error: resource!.name === "4" ? {} : null, entries: resource!.name === "1" ? [{}] : [] }];
  };
  const topics = [
    { topic: "mails", brokerIds: [1, 2] },
    { topic: "reminders", brokerIds: [1, 3, 4] },
  ];
  expect(await checkDelayedTopics({ describeConfigs } as never, topics)).toMatchObject([
    { text: expect.stringMatching(/^broker 2 runs Apache Kafka.* of mails,/) },
  ]);
});
