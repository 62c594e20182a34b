// Sorts the rows of a list by figures that change all the time. Once the user has seen the rows, none of them moves by itself: they keep their order until the
// user sorts them again.
import { useMemo, useRef, useState } from "preact/hooks";

export interface Order<Row> {
  readonly nameOf: (row: Row) => string;
  /** What the rows are sorted by. Rows with equal values are sorted by their names. */
  readonly figureOf: (row: Row) => number | string;
  readonly isDown: boolean;
  /** The rows for which this function returns true stand above all others. */
  readonly isFirst?: (row: Row) => boolean;
}

/** Sorts the rows. With `places`, the rows keep the places that this map has for them, and rows that it does not have come last. */
export function sorted<Row>(
  rows: readonly Row[],
  { isDown, isFirst = () => false, nameOf, figureOf }: Order<Row>,
  places: ReadonlyMap<string, number> | null = null,
): Row[] {
  const keyed = rows.map((row) => {
    const name = nameOf(row);
    return { row, name, isFirst: isFirst(row), value: figureOf(row), place: places?.get(name) ?? Number.MAX_VALUE };
  });
  keyed.sort((a, b) => {
    if (a.place !== b.place) return a.place - b.place;
    if (a.isFirst !== b.isFirst) return a.isFirst ? -1 : 1;
    const by = a.value < b.value ? -1 : a.value > b.value ? 1 : 0;
    return (isDown ? -by : by) || (a.name < b.name ? -1 : 1);
  });
  return keyed.map(({ row }) => row);
}

export interface HeldOrder<Row> {
  readonly rows: readonly Row[];
  /** The time at which the rows were last sorted, if sorting them now would change their order. Null if it would not. */
  readonly oldSinceMs: number | null;
  sortAgain(): void;
}

interface HoldOptions {
  /** Names the order that the user has chosen. When it changes, the rows are sorted again. */
  readonly by: string;
  /** Whether the rows are sorted by figures that change by themselves. Only then do rows keep their places after a change, until the user sorts them again. */
  readonly isLive: boolean;
  /** Whether the service is still reading figures for the first time. They may still change the order. */
  readonly isFilling: boolean;
}

/** If figures change this soon after the rows were sorted, the rows are sorted again at once, because the user is not used to their order yet. */
const settlingMs = 3000;

/** The order in which the user has last seen the rows. */
export interface Held {
  /** The `by` of that order. */
  readonly by: string;
  readonly places: ReadonlyMap<string, number>;
  /** When the rows were sorted. */
  readonly atMs: number;
}

export const nothingHeld: Held = { by: "", places: new Map(), atMs: 0 };

/** Orders the rows of an update, and returns what to hold for the next one. */
export function nextOrder<Row>(
  rows: readonly Row[],
  order: Order<Row>,
  { by, isFilling, isLive }: HoldOptions,
  held: Held,
  nowMs: number,
): Omit<HeldOrder<Row>, "sortAgain"> & { readonly held: Held } {
  const placesOf = (shown: readonly Row[]) => new Map(shown.map((row, index) => [order.nameOf(row), index]));
  const fresh = sorted(rows, order);
  const isSeen = isLive && held.by === by && held.places.size > 0;
  if (isSeen && nowMs - held.atMs > settlingMs) {
    const kept = sorted(rows, order, held.places);
    const isRight = kept.every((row, index) => row === fresh[index]);
    // New rows get places too, or they would move among each other.
    return { rows: kept, oldSinceMs: isRight ? null : held.atMs, held: { ...held, places: placesOf(kept) } };
  }
  // Sorting again does not prolong the settling, or frequent updates would move the rows for ever.
  const atMs = isSeen ? held.atMs : nowMs;
  return { rows: fresh, oldSinceMs: null, held: { by, places: placesOf(isFilling ? [] : fresh), atMs } };
}

export function useHeldOrder<Row>(rows: readonly Row[], order: Order<Row>, options: HoldOptions): HeldOrder<Row> {
  const { by, isFilling } = options;
  const [turn, setTurn] = useState(0);
  const held = useRef(nothingHeld);
  const { oldSinceMs, rows: shown } = useMemo(() => {
    const next = nextOrder(rows, order, { ...options, by: `${by} ${turn}` }, held.current, Date.now());
    held.current = next.held;
    return next;
  }, [rows, by, isFilling, turn]);
  return { rows: shown, oldSinceMs, sortAgain: () => setTurn((old) => old + 1) };
}
