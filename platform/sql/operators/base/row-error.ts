/** An operator cannot process a row, such as one without an event time. The job has to stop, because its results would be wrong from here on. */
export class RowError extends Error {
  override readonly name = "RowError";
}

const ofWatermarks = new WeakSet<object>();

/** Marks an error that came while a watermark released earlier rows, so that the row before the watermark is not blamed. */
export function ofWatermark(error: unknown): unknown {
  if (error instanceof Error) ofWatermarks.add(error);
  return error;
}

export const isOfWatermark = (error: unknown): boolean => error instanceof Error && ofWatermarks.has(error);

/** Names the record whose rows the operators have at present, as the beginning of an error's message. */
export type RowOrigin = () => string;

let origin: RowOrigin | null = null;

/** Returns the origin that it replaces. Operators are synchronous, so one at a time is enough. */
export function swapOrigin(next: RowOrigin | null): RowOrigin | null {
  const former = origin;
  origin = next;
  return former;
}

/** For work that is done later: returns a function that runs it, and blames its errors on the present record. */
export function fromPresentOrigin(): (work: () => void) => void {
  const name = origin?.();
  if (name === undefined) return (work) => work();
  return (work) => {
    const former = swapOrigin(() => name);
    try {
      work();
    } catch (error) {
      throw new Error(`${name}: ${(error as Error).message}`, { cause: error });
    } finally {
      swapOrigin(former);
    }
  };
}
