// One step of the calendar: the parts enter their states, the event happens, the states end, and everything is judged.
import type { Step } from "./calendar.ts";
import type { Coverage } from "./coverage.ts";
import type { Part } from "./parts/part.ts";
import { housekeeping, poll } from "./waiting.ts";
import type { World } from "./world.ts";

interface ListedNotice {
  readonly of: string;
  readonly name: string;
  readonly isPassing?: boolean;
}

const backoffMsMax = 300_000;
const skipAfterMs = 10_000;

/** Gives the work a committed history, so that the first step already shows whether a position is lost. */
export async function warmUp(world: World): Promise<void> {
  await world.placeOrders();
  await world.judgeOutputs();
  await housekeeping();
  world.step++;
}

export async function runStep(world: World, step: Step, coverage: Coverage): Promise<void> {
  const releases = new Map<Part, () => unknown>();
  world.step++;
  await world.forEachWork(async (work, part) => {
    const state = step.states.get(part.name)!;
    if (state === "running") return;
    world.held.set(part, world.clocks.trueMs);
    releases.set(part, await work.holds![state]!());
  });
  await world.placeOrders();
  if (!step.isBusy) {
    await world.judgeOutputs();
    await housekeeping();
  }

  await world.forEachWork(async (_work, part) => coverage.count(step, part.name));
  await step.happen(world);
  await housekeeping();

  await world.placeOrders();
  await world.forEachWork(async (_work, part) => releases.get(part)?.());
  const absences = new Map([...world.held].map(([part, sinceMs]) => [part, world.clocks.trueMs - sinceMs]));
  for (const part of world.held.keys()) if (step.states.get(part.name) !== "cut off") world.held.delete(part);
  await world.judgeOutputs(absences);
  if (world.held.size > 0) await judgeAfterBackoff(world, absences);
  await world.attempt("notices", () => judgeNotices(world));
}

/** Work that was cut off may be in the middle of a long backoff, which the check skips. */
async function judgeAfterBackoff(world: World, absences: ReadonlyMap<Part, number>): Promise<void> {
  world.held.clear();
  const skip = setTimeout(() => world.clocks.pass(backoffMsMax), skipAfterMs);
  await world.judgeOutputs(absences);
  clearTimeout(skip);
}

async function judgeNotices(world: World): Promise<void> {
  async function withoutCause(): Promise<ListedNotice[]> {
    const { output } = await world.machine.blum("notice", "list", "--json");
    if (!output.startsWith("[")) throw new Error(`blum notice list has failed: ${output}`);
    const notices: ListedNotice[] = JSON.parse(output);
    if (notices.length === 0) return [];
    // Notices name jobs and queries by the ids that their servers have chosen.
    const { jobs } = await world.users.call<{ jobs: { jid: string; name: string }[] }>(
      "admin",
      "sql",
      "GET /jobs/overview",
    );
    const partOf = ({ name, of }: ListedNotice): string =>
      of === "query" ? "ksql-table" : (jobs.find(({ jid }) => jid === name)?.name ?? name);
    return notices.filter((notice) => !world.noticeCauses.has(partOf(notice)));
  }
  const isFinal = (notices: ListedNotice[]) => world.faults.size > 0 || !notices.some(({ isPassing }) => isPassing);
  const notices = await poll(withoutCause, isFinal);
  if (notices.length > 0) throw new Error(`no event has given cause for ${JSON.stringify(notices)}`);
}
