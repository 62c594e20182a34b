// Merges sorted sequences into one, and has only the next element of each in memory.
import { BinaryHeap } from "@blumfeld/core/base";

interface Head<Element> {
  readonly element: Element;
  readonly rest: Iterator<Element>;
  readonly place: number;
}

/** Of equal elements, that of the earlier sequence comes first. */
export function* mergeSorted<Element>(
  sequences: readonly Iterable<Element>[],
  order: (one: Element, other: Element) => number,
): Generator<Element, void> {
  const heads = new BinaryHeap<Head<Element>>(
    (one, other) => (order(one.element, other.element) || one.place - other.place) < 0,
  );
  const advance = (rest: Iterator<Element>, place: number): void => {
    const next = rest.next();
    if (next.done !== true) heads.push({ element: next.value, rest, place });
  };
  for (const [place, sequence] of sequences.entries()) advance(sequence[Symbol.iterator](), place);
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    yield head.element;
    advance(head.rest, head.place);
  }
}
