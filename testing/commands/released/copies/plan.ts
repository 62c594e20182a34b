// The sites with copies of a cluster: a backup and a standby of format 4, and an encrypted backup of format 5.
import { platformBrokerSettings } from "../platform/plan.ts";
import type { SitePlan } from "../platform/site.ts";
import { storedBackup } from "./backup.ts";
import { storedEncryptedBackup } from "./encrypted-backup.ts";
import { storedStandby } from "./standby.ts";

export const copiesPlan: SitePlan = {
  kinds: [storedBackup, storedStandby],
  coreCount: 1,
  users: [],
  brokerSettings: () => platformBrokerSettings,
  serviceSettings: () => ({}),
};

export const encryptedPlan: SitePlan = { ...copiesPlan, kinds: [storedEncryptedBackup] };
