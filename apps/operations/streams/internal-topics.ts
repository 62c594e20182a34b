// Recognizes the internal topics of a streams application by their names.

const internalNames =
  /-(?:changelog|repartition|subscription-registration-topic|subscription-response-topic)$|.-KTABLE-FK-JOIN-SUBSCRIPTION-(?:REGISTRATION|RESPONSE)-\d+-topic$/;

/** Whether Kafka Streams could have given this name to a topic of the application. */
export function hasInternalName(applicationId: string, topic: string): boolean {
  return topic.startsWith(`${applicationId}-`) && internalNames.test(topic);
}
