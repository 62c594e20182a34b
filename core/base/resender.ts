// A broker refuses a whole batch for one invalid record, and a producer then fails every record of that batch. A
// service that may skip invalid records must not skip the valid ones with them, so it sends those again.

interface Keyed {
  readonly topic: string;
  readonly key?: Uint8Array | string | null | undefined;
}

/** Whether this result of a record is a failure that only other records of its batch have caused. */
export function isCollateral(result: unknown): boolean {
  return result instanceof Error && "isCollateral" in result && result.isCollateral === true;
}

/** The result of each record of a list that a producer has sent: where it was written, or its error. Never rejects. */
export function resultsOfList<Place>(
  sent: Promise<readonly Place[]>,
  count: number,
): Promise<readonly (Place | Error)[]> {
  return sent.catch(
    (error: Error & { readonly results?: readonly (Place | Error)[] }) =>
      error.results ?? new Array<Error>(count).fill(error),
  );
}

interface List<Item, Place> {
  readonly records: readonly Item[];
  readonly resolve: (results: readonly (Place | Error)[]) => void;
  /** Null while the list waits until earlier records are sent again. */
  results: Promise<readonly (Place | Error)[]> | null;
}

interface Attempt<Item, Place> {
  readonly record: Item;
  result: Place | Error;
}

/**
 * Sends lists of records at least once. Later records may be written before a record is sent again. Those with its key
 * are then repeated after it, because a table or a compacted topic would otherwise end with the older value.
 */
export class Resender<Item extends Keyed, Place> {
  readonly #send: (records: readonly Item[]) => Promise<readonly Place[]>;
  /** The lists whose results are not final, oldest first. */
  readonly #lists: List<Item, Place>[] = [];
  #isResending = false;

  constructor(send: (records: readonly Item[]) => Promise<readonly Place[]>) {
    this.#send = send;
  }

  /** Resolves with the final result of each record, after those of all earlier lists. Never rejects. */
  send(records: readonly Item[]): Promise<readonly (Place | Error)[]> {
    return new Promise((resolve) => {
      const results = this.#isResending ? null : this.#sendOnce(records);
      this.#lists.push({ records, resolve, results });
      if (this.#lists.length === 1) void this.#settleLists();
    });
  }

  #sendOnce(records: readonly Item[]): Promise<readonly (Place | Error)[]> {
    return resultsOfList(this.#send(records), records.length);
  }

  async #settleLists(): Promise<void> {
    while (this.#lists.length > 0) {
      const results = await this.#lists[0]!.results!;
      if (!results.some(isCollateral)) {
        this.#lists.shift()!.resolve(results);
        continue;
      }
      this.#isResending = true;
      const resent = await this.#resend([...this.#lists]);
      for (const each of resent) this.#lists.shift()!.resolve(each);
      this.#isResending = false;
      for (const list of this.#lists) list.results = this.#sendOnce(list.records);
    }
  }

  /** Waits for these lists, sends again what has to be, and returns the final results of each list. */
  async #resend(lists: readonly List<Item, Place>[]): Promise<(Place | Error)[][]> {
    const attempts: Attempt<Item, Place>[][] = [];
    for (const list of lists) {
      const results = await list.results!;
      attempts.push(list.records.map((record, index) => ({ record, result: results[index]! })));
    }
    let due = dueAgain(attempts.flat());
    while (due.length > 0) {
      const results = await this.#sendOnce(due.map(({ record }) => record));
      for (const [index, attempt] of due.entries()) attempt.result = results[index]!;
      const next = dueAgain(due);
      // A broker that refuses batches without naming one of their records must not cause an endless loop.
      due = next.length < due.length ? next : [];
    }
    return attempts.map((list) => list.map(({ result }) => result));
  }
}

/** The records that failed only because of others, and the written ones that have overtaken one with their key. */
function dueAgain<Item extends Keyed, Place>(attempts: readonly Attempt<Item, Place>[]): Attempt<Item, Place>[] {
  const keys = new Set<string>();
  return attempts.filter(({ record, result }) => {
    const key = record.key == null ? null : `${record.topic} ${Buffer.from(record.key).toString("latin1")}`;
    if (!isCollateral(result)) return key !== null && keys.has(key) && !(result instanceof Error);
    if (key !== null) keys.add(key);
    return true;
  });
}
