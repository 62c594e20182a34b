// Sorts rows by their JSON, which is made once for each row.

export function sortedByText<Row>(rows: readonly Row[], replacer?: (key: string, value: unknown) => unknown): Row[] {
  if (rows.length < 2) return [...rows];
  return rows
    .map((row) => ({ row, text: JSON.stringify(row, replacer) }))
    .sort((one, other) => (one.text < other.text ? -1 : one.text > other.text ? 1 : 0))
    .map(({ row }) => row);
}
