// Judges "green means proven current" by the lists of connectors, jobs, queries and lake tables.
import { type Claim, judgeClaim } from "../judge.ts";
import type { Listing, Part } from "../parts/part.ts";
import { poll } from "../waiting.ts";
import type { World } from "../world.ts";

interface ListedRow {
  readonly id?: string;
  readonly name?: string;
  readonly table?: string;
  readonly freshness?: Claim | null;
}

const commands: Readonly<Record<Listing["list"], readonly string[]>> = {
  connectors: ["connector", "list"],
  jobs: ["sql", "jobs"],
  queries: ["ksql", "--execute", "SHOW QUERIES;"],
  tables: ["lake", "status"],
};

/** Notes a fault for each claim that is untrue. Returns the running parts that are not current, with their claims. */
export async function judgeClaims(world: World): Promise<Map<Part, Claim | null>> {
  const lists = new Map<string, Promise<ListedRow[] | { queries: ListedRow[] }>>();
  async function claimOf({ key, list }: Listing): Promise<Claim | null> {
    if (!lists.has(list)) lists.set(list, world.machine.site.blumJson(...commands[list]));
    const result = await lists.get(list)!;
    const rows = Array.isArray(result) ? result : result.queries;
    return rows.find(({ id, name, table }) => (id ?? table ?? name) === key)?.freshness ?? null;
  }

  const behind = new Map<Part, Claim | null>();
  if (!world.reportsFreshness) return behind;
  await world.forEachWork(async (work, part) => {
    if (work.listing === undefined) return;
    const askedMs = world.clocks.trueMs;
    const claim = await claimOf(work.listing());
    if (!claim?.isCurrent && !world.held.has(part)) behind.set(part, claim);
    if (claim === null) return;
    // The output is read after the claim, so it has at least what it had then.
    const evidence = await world.evidenceOn(part, work);
    const heldMs = askedMs - (world.held.get(part)?.sinceMs ?? askedMs);
    const fault = judgeClaim(claim, evidence, heldMs);
    if (fault !== null) throw new Error(`${fault}: ${JSON.stringify(claim)}`);
  });
  return behind;
}

/** No orders come meanwhile, so all work has to prove it while it is quiet. */
export async function requireCurrent(world: World): Promise<void> {
  if (world.faults.size > 0) return;
  const behind = await poll(
    () => judgeClaims(world),
    ({ size }) => size === 0,
  );
  for (const [{ name }, claim] of behind)
    world.faults.set(name, `its output is right, but not current: ${JSON.stringify(claim)}`);
}
