// Moves the gateway's positions along when the feed's consumer finds a topic restored, created again or truncated.
import type { ConsumerOptions } from "@blumfeld/client";
import type { Places } from "../base/places.ts";

/** Says that a partition has other records than before from this offset on. */
export type Rewind = (place: number, offset: number) => void;

export function feedRewinds(places: Places, rewind: Rewind): Required<Pick<ConsumerOptions, "onCopy" | "onGap">> {
  return {
    onCopy({ partition, topic, topicId }) {
      const place = places.numberOf(topic, partition);
      // Sessions and subscriptions may be ahead of the copy even if the feed is not.
      const sharedEnd = places.continued(place, Infinity);
      if (sharedEnd < Infinity) rewind(place, sharedEnd);
      places.readIds[place] = topicId;
    },
    onGap({ nextOffset, partition, reason, topic }) {
      if (reason === "deleted") return;
      const place = places.numberOf(topic, partition);
      if (reason === "diverged") places.onDiverged({ topic, partition }, nextOffset);
      rewind(place, nextOffset);
      if (reason === "recreated") places.readIds[place] = places.logOf(topic)?.id ?? "";
    },
  };
}
