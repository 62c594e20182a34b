// `Map.groupBy`, which Node.js 20 does not have.

/** Groups items by their keys. Keys and items keep the order in which they came. */
export function groupBy<Item, Key>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** Groups partitions, or anything else that names a topic, as Kafka's requests do. */
export function groupByTopic<Item extends { readonly topic: string }>(items: Iterable<Item>): Map<string, Item[]> {
  return groupBy(items, ({ topic }) => topic);
}
