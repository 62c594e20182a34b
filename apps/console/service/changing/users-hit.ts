// What the sheet of a change says about those who use the topics that lose their records.
import type { Use } from "../../contract/index.ts";
import type { Viewer } from "../requests/viewers.ts";
import { usageOf } from "../usage/usage.ts";
import { type User, unique } from "../usage/user.ts";
import { loss, type Sheet, warning } from "./planned.ts";

export type Seen = Pick<Viewer, "neighbours" | "view">;

export interface UsersHit extends Pick<Sheet, "effects" | "hit"> {
  readonly isUsed: boolean;
}

export async function usersHit({ neighbours, view }: Seen, topics: readonly string[]): Promise<UsersHit> {
  const model = await usageOf(view, neighbours).readNow();
  const effects: Sheet["effects"][number][] = [];
  const hit: Sheet["hit"][number][] = [];
  const all = topics.flatMap((topic) => model.usersOf(topic).map((using) => ({ ...using, topic })));
  const byUser = new Map<User, typeof all>();
  for (const using of all) byUser.set(using.user, [...(byUser.get(using.user) ?? []), using]);
  for (const [{ about, idle, kind, name, role }, own] of byUser) {
    const uses = unique(own.flatMap((using) => using.uses));
    const names = own.map(({ topic }) => topic).join(", ");
    const it = topics.length === 1 ? "it" : names;
    const who = kind === "service" ? name : `The ${role} \`${name}\``;
    if (uses.includes("keeps")) effects.push(loss(`${who} stores its state in ${names}, and loses that state.`));
    if (kind === "service") continue;
    if (about === null || about.kind === "job") effects.push(warning(`${who} ${verbsOf(uses)} ${names}.`));
    else if (kind === "group") hit.push({ about, text: idle === null ? `reads ${it} now` : `has read ${it}` });
    else hit.push({ about, text: `${verbsOf(uses)} ${it}` });
  }
  for (const { message } of model.gaps) effects.push(warning(`Not all users are known, because ${message}.`));
  return { effects, hit, isUsed: all.length > 0 };
}

const verbs: Readonly<Record<Use, string>> = { reads: "reads", writes: "writes to", keeps: "stores its state in" };
const verbsOf = (uses: readonly Use[]): string => uses.map((use) => verbs[use]).join(" and ");
