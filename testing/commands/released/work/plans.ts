// The sites of format 4 for what it stores about running work: notices, rebuilt queries, and teams with their secrets.
import type { SitePlan } from "../platform/site.ts";
import { servicesPlan } from "../services/plan.ts";
import { storedNotices } from "./notices.ts";
import { rebuiltJobs, rebuiltQueries } from "./rebuilds.ts";
import { keyFile, storedTeams, teamUsers } from "./teams.ts";

export const noticesPlan: SitePlan = { ...servicesPlan, kinds: [storedNotices], users: [] };

export const rebuildsPlan: SitePlan = { ...servicesPlan, kinds: [rebuiltQueries, rebuiltJobs], users: [] };

export const teamsPlan: SitePlan = {
  ...servicesPlan,
  kinds: [storedTeams],
  users: teamUsers,
  serviceSettings: (site) => ({
    connect: { ...servicesPlan.serviceSettings(site).connect, "blumfeld.secrets.key.file": keyFile },
  }),
};
