// Reads the topic setting in which Blumfeld's commands note that they have added partitions.
import { type GrowthMark, growthSetting, parseGrowths } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { KafkaError } from "../../base/errors.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";

const topicResourceType = 2;

/** By topic. A cluster that refuses the question, or does not have the setting, knows of no growth. */
export async function fetchGrowths(
  cluster: ClusterClient,
  topics: readonly string[],
): Promise<Map<string, GrowthMark[]>> {
  const resources = topics.map((resourceName) => ({
    resourceType: topicResourceType,
    resourceName,
    configurationKeys: [growthSetting],
  }));
  const body = { resources, includeSynonyms: false, includeDocumentation: false };
  try {
    const { results } = await cluster.retrying((_, signal) =>
      cluster.requestAny(ApiKey.DescribeConfigs, body, { signal }),
    );
    return new Map(
      results.map(({ configs, resourceName }) => [
        resourceName,
        parseGrowths(configs.find(({ name }) => name === growthSetting)?.value ?? "") ?? [],
      ]),
    );
  } catch (error) {
    if (error instanceof KafkaError && error.code === "UNSUPPORTED_VERSION") return new Map();
    throw error;
  }
}
