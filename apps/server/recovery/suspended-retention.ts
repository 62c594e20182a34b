// Turns retention off in metadata that has lost its end. The lost part may have raised a retention, and the older
// value would delete records at the first start.
import { MetadataDelta, type MetadataImage } from "@blumfeld/core/controller";
import { isInternalTopic } from "@blumfeld/core/model";

const topicResourceType = 2;
const limits = ["retention.ms", "retention.bytes"];

/** Changes `image`. Returns each changed topic with its former values, as text for the operator. */
export function suspendRetention(image: MetadataImage): string[] {
  const topics = [...image.topics.byName.keys()].filter((topic) => !isInternalTopic(topic));
  return topics.map((topic) => {
    const own = [...image.configs.topic(topic)].filter(([name]) => limits.includes(name));
    for (const name of limits) {
      const value = { resourceType: topicResourceType, resourceName: topic, name, value: "-1" };
      image.replay({ type: "ConfigRecord", version: 0, value }, new MetadataDelta());
    }
    return `${topic} (${own.map((pair) => pair.join("=")).join(", ") || "the defaults"})`;
  });
}
