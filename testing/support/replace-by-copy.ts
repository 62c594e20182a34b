// Stands in for a restore in quick tests.
import type { Admin } from "@blumfeld/client";
import { ancestorsSetting, promotedEpochSetting } from "@blumfeld/core/model";

/** Replaces a topic by an empty one that claims to have its only partition up to `sharedEnd`. */
export async function replaceByCopy(admin: Admin, name: string, sharedEnd: number | string): Promise<void> {
  const [original] = await admin.describeTopics([name]);
  await admin.deleteTopic(name);
  const configs = { [ancestorsSetting]: `${original!.id}:${sharedEnd}`, [promotedEpochSetting]: "0" };
  await admin.createTopic({ name, partitions: 1, configs });
}
