// Sorts the objects of a bucket into the order in which they are read. Objects that continue each other, such as those
// of one partition, form a series. The series are read one after another, each in the order of its offsets. S3 alone
// does not give this order: it lists keys as texts, so offset 10 comes before offset 9.
import type { NamedObject } from "./object-names.ts";

export interface FoundObject extends NamedObject {
  readonly key: string;
  readonly bytes: number;
}

/**
 * The most objects of a series that are kept in memory. If a series has more, the others are found by listing it again.
 */
const objectsMax = 50_000;

/**
 * Yields lists of new objects in the order in which they must be read. All objects of one series, such as those of one
 * partition, come before those of the next series. A long series takes several lists. One list is yielded for each
 * page of the bucket's keys, with the series that end on it. It may be empty, so that the caller can do something else.
 *
 * `newAfter` reads one page of keys, beginning after the given key. It returns the last key of the page (null if the
 * page is empty), and those of its objects that have to be read.
 */
export async function* objectsInOrder(
  newAfter: (key: string | null) => Promise<{
    readonly lastKey: string | null;
    readonly objects: readonly FoundObject[];
  }>,
): AsyncGenerator<readonly FoundObject[], void, void> {
  /** The objects of the present series. */
  let found: FoundObject[] = [];
  /** Whether objects of that series were dropped from `found`, so that it has to be listed again. */
  let isCut = false;
  let after: string | null = null;
  for (;;) {
    const { lastKey, objects } = await newAfter(after);
    after = lastKey;
    const ended: FoundObject[][] = [];
    // Null stands for the end of the bucket, which also ends the last series.
    for (const object of [...objects, ...(lastKey === null ? [null] : [])]) {
      const [first] = found;
      if (first !== undefined && object?.series !== first.series) {
        ended.push(sorted(found));
        found = [];
        if (isCut) {
          isCut = false;
          after = first.series;
          break;
        }
      }
      if (object === null) return yield ended.flat();
      found.push(object);
    }
    if (found.length > objectsMax) {
      found = sorted(found).slice(0, objectsMax);
      isCut = true;
    }
    yield ended.flat();
  }
}

function sorted(objects: readonly FoundObject[]): FoundObject[] {
  return objects.toSorted((left, right) => (left.order < right.order ? -1 : 1));
}
