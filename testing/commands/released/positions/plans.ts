// The sites of format 5 for work that stores its own position: the outbox, replays and a repartitioning.
import { platformPlan } from "../platform/plan.ts";
import type { SitePlan } from "../platform/site.ts";
import { storedOutbox } from "./outbox.ts";
import { storedRepartitioning } from "./repartitioning.ts";
import { storedReplays } from "./replays.ts";

export const outboxPlan: SitePlan = { ...platformPlan, kinds: [storedOutbox] };

export const positionsPlan: SitePlan = { ...platformPlan, kinds: [storedReplays, storedRepartitioning] };
