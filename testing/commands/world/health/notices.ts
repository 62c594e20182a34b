// Judges the notices: each has a cause, and each loss has one. Those with a cause are dismissed, as an operator would.
import { type Blum, jsonOf } from "../machine/site.ts";
import { poll } from "../waiting.ts";
import type { World } from "../world.ts";

interface Notice {
  readonly of: string;
  readonly name: string;
  readonly subject: string;
  readonly isPassing?: boolean;
}

interface OwnedNotice extends Notice {
  readonly part: string;
  readonly blum: Blum;
}

async function listNotices({ users }: World, blum: Blum): Promise<OwnedNotice[]> {
  const notices = await jsonOf<Notice[]>(blum, ["notice", "list"]);
  if (notices.length === 0) return [];
  // Notices name jobs and queries by the ids that their servers have chosen.
  const { jobs } = await users.call<{ jobs: { jid: string; name: string }[] }>("admin", "sql", "GET /jobs/overview");
  function partOf({ name, of }: Notice): string {
    if (of === "query") return "ksql-table";
    if (of === "backup" || of === "standby") return of;
    return jobs.find(({ jid }) => jid === name)?.name ?? name.replace(/^shop-/, "");
  }
  return notices.map((notice) => ({ ...notice, blum, part: partOf(notice) }));
}

export async function judgeNotices(world: World): Promise<void> {
  const { machine, owedNotices } = world;
  const commands: Blum[] = [(...args) => machine.site.blum(...args)];
  await world.forEachWork(async ({ noticeCommand }) => {
    if (noticeCommand !== undefined) commands.push(noticeCommand);
  });
  async function withoutCause(): Promise<OwnedNotice[]> {
    const others: OwnedNotice[] = [];
    const lists = await Promise.all(commands.map((blum) => listNotices(world, blum)));
    for (const notice of lists.flat()) {
      if (!world.hasNoticeCause(notice.part, notice.subject)) others.push(notice);
      else if (!notice.isPassing) {
        if (notice.subject.startsWith("gap:")) owedNotices.delete(notice.part);
        await notice.blum("notice", "dismiss", notice.name, notice.subject);
      }
    }
    return others;
  }
  const isFinal = (notices: OwnedNotice[]): boolean =>
    world.faults.size > 0 || (owedNotices.size === 0 && !notices.some(({ isPassing }) => isPassing));
  const notices = await poll(withoutCause, isFinal);
  if (notices.length > 0) throw new Error(`no event has given cause for ${JSON.stringify(notices)}`);
  if (owedNotices.size > 0) throw new Error(`${[...owedNotices].join(", ")} lost orders without a notice`);
}
