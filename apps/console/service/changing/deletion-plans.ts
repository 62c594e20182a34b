// The plans that delete topics or records, with what may and may not change between their preview and the deletion.
import { hitsMore } from "./outdated.ts";
import type { Planner } from "./planned.ts";
import { planDelete, planDeleteRecords } from "./topic-plans.ts";

export const planTopicDeletion: Planner<"topic.delete"> = async (asked, change) => {
  // A look that is under way may have begun before the newest reader came. The planner's own look then follows it.
  await asked.view.look();
  const planned = await planDelete(asked, change);
  const warning = "Records are still arriving. Those that arrive until the deletion are lost too.";
  return { ...planned, growing: { count: planned.sheet.lost?.offsets ?? 0, warning } };
};

/** The deletion keeps to the offsets of its preview, so records that arrive meanwhile do not outdate it. */
export const planRecordDeletion: Planner<"records.delete"> = async (asked, change) => {
  const plan = async () => {
    await asked.view.look();
    return planDeleteRecords(asked, change);
  };
  await asked.view.look();
  const planned = await plan();
  return { ...planned, isCurrent: async () => !hitsMore(planned.sheet.hit, (await plan()).sheet.hit) };
};
