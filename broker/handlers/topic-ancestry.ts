// What Metadata and DescribeTopicPartitions tell about a topic that is a copy. It comes with the topic's id, so a
// reader never sees the one without the other, and needs no permission to read the topic's settings.
import { configResourceType, type MetadataImage } from "@blumfeld/core/controller";
import { followsSetting, restoringPrefix, shownAncestors } from "@blumfeld/core/model";

interface Ancestry {
  readonly ancestors: string;
  readonly isRestoring: boolean;
}

const none: Ancestry = { ancestors: "", isRestoring: false };

export function ancestryOf(
  image: MetadataImage,
  topic: string,
  client: { readonly clientSoftwareName: string },
): Ancestry {
  // Apache Kafka sends no tagged fields in these responses, so other clients have never had to skip one there.
  if (client.clientSoftwareName !== "blumfeld") return none;
  const settings = image.configs.of(configResourceType.topic, topic);
  return {
    ancestors: shownAncestors(settings),
    isRestoring: settings.get(followsSetting)?.startsWith(restoringPrefix) === true,
  };
}
