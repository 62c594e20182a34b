// Finds topics with delayed delivery that have a replica on one of Apache Kafka's brokers, which may lose waiting records.
import type { Admin } from "@blumfeld/client";
import { someOf } from "@blumfeld/core/base";
import { type Finding, warning } from "@blumfeld/core/base/findings";
import { demotionSetting } from "@blumfeld/core/model/settings";
import { briefly } from "../diagnosis/sampling.ts";

export const delaySetting = "blumfeld.delivery.delay.enable";

export interface DelayedTopic {
  readonly topic: string;
  readonly brokerIds: readonly number[];
}

export async function checkDelayedTopics(
  admin: Pick<Admin, "describeConfigs">,
  topics: readonly DelayedTopic[],
): Promise<Finding[]> {
  const brokerIds = [...new Set(topics.flatMap((topic) => topic.brokerIds))];
  const asked = await Promise.allSettled(
    brokerIds.map((id) =>
      admin.describeConfigs([{ type: "broker", name: String(id) }], { ...briefly, keys: [demotionSetting] }),
    ),
  );
  // Each of our brokers has that setting. One that does not respond has a finding of another check.
  const foreignIds = brokerIds.filter((_, index) => {
    const answer = asked[index]!;
    return answer.status === "fulfilled" && answer.value[0]?.error === null && answer.value[0].entries.length === 0;
  });
  return foreignIds.map((id) => {
    const names = topics.filter((topic) => topic.brokerIds.includes(id)).map(({ topic }) => topic);
    return warning(
      "delayed delivery",
      `broker ${id} runs Apache Kafka, which delivers no waiting records of ${someOf(names)}, and may delete them`,
      "move these topics' replicas to Blumfeld's brokers with blum cluster reassign",
    );
  });
}
