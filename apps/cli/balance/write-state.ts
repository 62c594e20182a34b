// Writes an operator's wishes to the balancer's topic.
import { balancerTopic, type StateRecord } from "@blumfeld/balancer/state";
import { type ClientOptions, Producer } from "@blumfeld/client";

export async function writeState(client: ClientOptions, records: readonly StateRecord[]): Promise<void> {
  const producer = new Producer({ ...client, acks: "all", allowAutoTopicCreation: false });
  try {
    await producer.send(records.map((record) => ({ topic: balancerTopic, ...record })));
  } finally {
    await producer.close();
  }
}
