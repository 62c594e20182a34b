// Creates a worker's topics for retries, dead letters and redelivery, with the retention and size limit of their sources.
import type { Admin } from "../admin/admin.ts";
import type { KafkaError } from "../base/errors.ts";
import { type FailureRetention, retainFailedRecords } from "./failure-retention.ts";
import { sizeConfigs } from "./failure-size.ts";

/** Resolves with the brokers' refusal if the topic is missing and cannot be created. */
export async function prepareFailureTopic(admin: Admin, wanted: FailureRetention): Promise<KafkaError | null> {
  const exists = async (): Promise<boolean> => (await admin.describeTopics([wanted.topic.name]))[0]!.error === null;
  const create = async (options: FailureRetention): Promise<KafkaError | null> => {
    await retainFailedRecords(admin, options);
    if (await exists()) return null;
    const { error } = (await admin.createTopics([options.topic]))[0]!;
    return error?.code === "TOPIC_ALREADY_EXISTS" ? null : error;
  };
  const configs = await sizeConfigs(admin, wanted.sources);
  const refusal = await create({ ...wanted, topic: { ...wanted.topic, configs } });
  // Hosted clusters may refuse the size limit.
  return refusal?.code === "POLICY_VIOLATION" || refusal?.code === "INVALID_CONFIG" ? create(wanted) : refusal;
}
