// The order in which Java's HashMap and HashSet iterate.

/** Sorts distinct items, given in the order of their insertion, as a HashSet has them. The capacity is a power of 2. */
export function inHashOrder<Item>(
  items: readonly Item[],
  hashOf: (item: Item) => number,
  initialCapacity = 16,
): Item[] {
  let capacity = initialCapacity;
  while (items.length > capacity * 0.75) capacity *= 2;
  const buckets: Item[][] = Array.from({ length: capacity }, () => []);
  for (const item of items) {
    const hash = hashOf(item);
    buckets[(hash ^ (hash >>> 16)) & (capacity - 1)]!.push(item);
  }
  return buckets.flat();
}
