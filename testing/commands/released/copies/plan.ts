// A site of format 4: a cluster with a backup and a standby.
import { platformBrokerSettings } from "../platform/plan.ts";
import type { SitePlan } from "../platform/site.ts";
import { storedBackup } from "./backup.ts";
import { storedStandby } from "./standby.ts";

export const copiesPlan: SitePlan = {
  kinds: [storedBackup, storedStandby],
  coreCount: 1,
  users: [],
  brokerSettings: () => platformBrokerSettings,
  serviceSettings: () => ({}),
};
