// The sites of format 5 for SQL. The current build finds the same jobs in the gateway's folder, or only in the cluster.
import { platformPlan } from "../platform/plan.ts";
import type { SitePlan } from "../platform/site.ts";
import { groupsInFolders, groupsInTopics } from "./large-groups.ts";
import { storedMaterializedTables } from "./materialized-tables.ts";

export const jobFoldersPlan: SitePlan = { ...platformPlan, kinds: [groupsInFolders, storedMaterializedTables] };

export const jobTopicsPlan: SitePlan = { ...platformPlan, kinds: [groupsInTopics, storedMaterializedTables] };
