// Sends the planned changes of one kind together, so that the round trips of a plan do not grow with its length.
import { type Admin, type ItemResult, KafkaError } from "@blumfeld/client";
import { groupBy, sideBySide } from "@blumfeld/core/base";
import type { Batch, PlannedChange, Refusal, Warn } from "./planned-change.ts";

/** Kafka's controller refuses a request for more than 10,000 records, and a smaller one ends within its timeout. */
const recordsPerRequestMax = 2_500;
/** A broker works on one request of a connection at a time, while the timeouts of the others run. */
const requestsUnderWayMax = 8;

/** The fields of a change that is made together with others. `stage`: see `stepsOf`. */
export function inBatch<Item>(batch: Batch<Item>, item: Item, stage = 0): Pick<PlannedChange, "batched" | "make"> {
  return {
    batched: { batch, item, stage },
    async make(admin, warn = () => {}) {
      const [refusal] = await batch.make(admin, [item], warn);
      if (refusal !== null) throw refusal;
    },
  };
}

const separateCalls: Batch<() => Promise<void>> = {
  recordsOf: () => 0,
  make: (_, calls) =>
    sideBySide(calls, (call) =>
      call().then(
        () => null,
        (error: Error) => error,
      ),
    ),
};

/** For a service without a request for many items. The calls of one stage run side by side. */
export const besideOthers = (make: () => Promise<void>, stage = 0) => inBatch(separateCalls, make, stage);

/** Brokers return their results in any order. */
export function refusalsByName(
  names: readonly string[],
  results: readonly (ItemResult & { readonly name: string })[],
): (KafkaError | null)[] {
  const refused = new Map(results.filter(({ error }) => error !== null).map(({ error, name }) => [name, error]));
  const asked = new Set(names);
  for (const [name, error] of refused) if (!asked.has(name)) throw error;
  return names.map((name) => refused.get(name) ?? null);
}

/**
 * Divides a plan into steps, which have to be made one after another. Neighbours of one kind are ordered by their stages,
 * and those of one stage form a step. A change without a batch is a step of its own.
 */
export function stepsOf(changes: readonly PlannedChange[]): PlannedChange[][] {
  const runs: PlannedChange[][] = [];
  for (const [at, change] of changes.entries()) {
    const before = changes[at - 1];
    const isAlike = before?.kind === change.kind && !before.mayBeDenied === !change.mayBeDenied;
    if (isAlike && before.batched && change.batched) runs.at(-1)!.push(change);
    else runs.push([change]);
  }
  return runs.flatMap((run) =>
    [...groupBy(run, ({ batched }) => batched?.stage ?? 0)]
      .sort(([one], [other]) => one - other)
      .flatMap(([, stage]) => withoutRepeats(stage)),
  );
}

/** A file may list a quota's entity twice. Brokers refuse that in one request, and the later entry has to win. */
function withoutRepeats(changes: readonly PlannedChange[]): PlannedChange[][] {
  const counts = new Map<string, number>();
  return [...groupBy(changes, ({ name }) => counts.set(name, (counts.get(name) ?? 0) + 1).get(name)).values()];
}

function requestsOf(changes: readonly PlannedChange[]): PlannedChange[][] {
  const requests: PlannedChange[][] = [];
  for (const alike of groupBy(changes, ({ batched }) => batched?.batch).values()) {
    let recordCount = Number.POSITIVE_INFINITY;
    for (const change of alike) {
      const own = change.batched?.batch.recordsOf?.(change.batched.item) ?? 1;
      if (recordCount + own > recordsPerRequestMax) {
        requests.push([]);
        recordCount = 0;
      }
      requests.at(-1)!.push(change);
      recordCount += own;
    }
  }
  return requests;
}

type Send = (request: readonly PlannedChange[]) => Promise<readonly Refusal[]>;

/** If a request fails as a whole, all its changes get the same error. */
async function refusalsOf(step: readonly PlannedChange[], send: Send): Promise<Map<PlannedChange, Error>> {
  const refusals = new Map<PlannedChange, Error>();
  const ask = async (request: readonly PlannedChange[]): Promise<void> => {
    const found = await send(request).catch((error: Error) => request.map(() => error));
    for (const [at, change] of request.entries()) if (found[at]) refusals.set(change, found[at]);
  };
  await sideBySide(requestsOf(step), ask, { countMax: requestsUnderWayMax });
  // A quota lets only a part of a request pass. The client waits for the quota before it sends the rest.
  const throttled = step.filter((change) => isThrottled(refusals.get(change)));
  if (throttled.length === 0 || throttled.length === step.length) return refusals;
  for (const change of throttled) refusals.delete(change);
  return new Map([...refusals, ...(await refusalsOf(throttled, send))]);
}

const isThrottled = (error: unknown): boolean =>
  error instanceof KafkaError && error.code === "THROTTLING_QUOTA_EXCEEDED";

const itemsOf = (request: readonly PlannedChange[]): unknown[] => request.map(({ batched }) => batched!.item);

/** Returns the errors of the changes that the cluster would refuse. Changes nothing. */
export function validateStep(admin: Admin, step: readonly PlannedChange[]): Promise<Map<PlannedChange, Error>> {
  return refusalsOf(
    step,
    async (request) => (await request[0]!.batched?.batch.validate?.(admin, itemsOf(request))) ?? [],
  );
}

/** Returns the errors of the changes that were not made. The step's other changes were made. */
export function makeStep(admin: Admin, step: readonly PlannedChange[], warn: Warn): Promise<Map<PlannedChange, Error>> {
  return refusalsOf(step, async (request) => {
    const { batched, make } = request[0]!;
    if (batched !== undefined) return batched.batch.make(admin, itemsOf(request), warn);
    await make(admin, warn);
    return [];
  });
}
