// Writes an operator's wishes to the balancer's topic.
import { balancerTopic, type StateRecord } from "@blumfeld/balancer/state";
import { type ClientOptions, Producer } from "@blumfeld/client";
import { CliFailure } from "@blumfeld/terminal/failure";

export async function writeState(client: ClientOptions, records: readonly StateRecord[]): Promise<void> {
  const producer = new Producer({ ...client, acks: "all", allowAutoTopicCreation: false });
  try {
    await producer.send(records.map((record) => ({ topic: balancerTopic, ...record })));
  } catch (error) {
    if (!(error as { code?: string }).code?.endsWith("AUTHORIZATION_FAILED")) throw error;
    throw new CliFailure(
      "this user is not authorized to steer the balancer",
      `it needs the permission write on topic:${balancerTopic}`,
    );
  } finally {
    await producer.close();
  }
}
