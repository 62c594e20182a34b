// The values of a group coordinator's records as JSON, as `kafka-dump-log` prints them.
import { MalformedMessage } from "@blumfeld/core/base";
import { jsonString } from "@blumfeld/core/json";
import { type GroupMetadataValue, readConsumerAssignment, readConsumerSubscription } from "@blumfeld/core/protocol";
import { protocolJson } from "./protocol-json.ts";

/**
 * Returns the value of a group coordinator's record as JSON. For consumer groups, decodes the members' subscriptions and assignments instead of printing their
 * bytes.
 */
export function groupValueJson(type: string, value: object, version: number): string {
  if (type !== "GroupMetadataValue" || (value as GroupMetadataValue).protocolType !== "consumer")
    return protocolJson(type, value, version);
  return protocolJson(type, value, version, {
    instead: (_struct, field, bytes) => {
      if (field !== "subscription" && field !== "assignment") return null;
      try {
        const bodyVersion = (bytes as Buffer).readInt16BE(0);
        if (field === "assignment")
          return protocolJson("ConsumerProtocolAssignment", readConsumerAssignment(bytes as Buffer), bodyVersion);
        const subscription = readConsumerSubscription(bytes as Buffer);
        // Some clients write a subscription in the format of version 0, but with a higher version number. Kafka's tool trusts the number, cannot decode the
        // subscription and prints its bytes. This tool does the same.
        if (subscription.version >= Math.min(bodyVersion, 1))
          return protocolJson("ConsumerProtocolSubscription", subscription, bodyVersion);
      } catch (error) {
        if (!(error instanceof MalformedMessage || error instanceof RangeError)) throw error;
      }
      return jsonString((bytes as Buffer).toString("base64"));
    },
  });
}
