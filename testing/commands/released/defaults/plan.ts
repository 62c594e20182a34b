// A site of format 5 on which nothing names a guarantee.
import { platformPlan } from "../platform/plan.ts";
import type { SitePlan } from "../platform/site.ts";
import { ksqlSettings } from "../services/plan.ts";
import { keepsItsMode } from "./kept-mode.ts";
import { defaultWork } from "./work.ts";

export const defaultsPlan: SitePlan = {
  ...platformPlan,
  kinds: defaultWork.map(keepsItsMode),
  serviceSettings: (site) => ({ ...platformPlan.serviceSettings(site), ksql: ksqlSettings }),
};
