// The site for the programs and for the way back. They bring their own data.
import { platformPlan } from "../platform/plan.ts";
import type { Site, SitePlan } from "../platform/site.ts";

export const emptyPlan: SitePlan = { ...platformPlan, kinds: [] };

export async function valuesOf(site: Site, topic: string): Promise<string[]> {
  return (await site.recordsOf(topic)).map(({ value }) => `${value}`);
}
