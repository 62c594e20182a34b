// The connectors that are missing on purpose.

/** Why there is no connector of this class. Null if it is merely unknown. */
export function whyLeftOut(name: string): string | null {
  const database = /(^|\.)sqlserver\w*connector/i.test(name)
    ? "SQL Server"
    : /(^|\.)oracle\w*connector/i.test(name)
      ? "Oracle"
      : null;
  if (database === null) return null;
  return `the connectors for ${database} are omitted, because no server is available to test them against; run this one in Apache Kafka's Connect worker, which works with Blumfeld's brokers`;
}
