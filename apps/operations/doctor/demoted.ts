// Finds demoted brokers, since a demotion lasts until somebody cancels it.
import type { Admin } from "@blumfeld/client";
import { type Finding, warning } from "@blumfeld/core/base/findings";
import { demotionSetting, isDemoting } from "@blumfeld/core/model/settings";
import { briefly } from "../diagnosis/sampling.ts";

/** The running brokers that are demoted. It omits those whose settings this user may not read, or that do not respond. */
export async function demotedBrokers(admin: Admin, brokerIds: readonly number[]): Promise<number[]> {
  const asked = await Promise.allSettled(
    brokerIds.map((id) =>
      admin.describeConfigs([{ type: "broker", name: String(id) }], { ...briefly, keys: [demotionSetting] }),
    ),
  );
  return brokerIds.filter((_, index) => {
    const answer = asked[index]!;
    const entries = answer.status === "fulfilled" ? (answer.value[0]?.entries ?? []) : [];
    return entries.some(({ name, value }) => name === demotionSetting && isDemoting(value));
  });
}

export async function checkDemoted(admin: Admin, brokerIds: readonly number[]): Promise<Finding[]> {
  return (await demotedBrokers(admin, brokerIds)).map((id) =>
    warning(
      "demotion",
      `broker ${id} is demoted, so the others lead its partitions`,
      `when it is fit again: \`blum cluster demote ${id} --cancel\``,
    ),
  );
}
