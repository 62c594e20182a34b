// Finds the partitions without rows that hold back the watermark of a job, so that no window closes.
import type { AwaitedSplit } from "./source-feed.ts";

/** A split that has never had a row is named after this time. */
const emptyMs = 3000;
/** A split that has had rows is named when another one has got rows this much later. */
const behindMs = 60_000;
const namedMax = 3;

export class HeldWatermark {
  readonly #named = new Set<string>();

  /** Returns the warning about the splits that hold back the watermark. Null: there are none, or all were named before. */
  warningFor(splits: readonly AwaitedSplit[]): string | null {
    const lowest = splits.reduce((least, { watermark }) => Math.min(least, watermark), Number.POSITIVE_INFINITY);
    const ahead = splits.filter(({ watermark }) => watermark > lowest);
    if (ahead.length === 0) return null;
    const aheadSilentMs = ahead.reduce((least, { silentMs }) => Math.min(least, silentMs), Number.POSITIVE_INFINITY);
    const silentMsMin = lowest === Number.NEGATIVE_INFINITY ? emptyMs : aheadSilentMs + behindMs;
    const names = splits
      .filter(({ silentMs, watermark }) => watermark === lowest && silentMs >= silentMsMin)
      .map(({ name, table }) => `${name} of the table ${table}`);
    if (names.every((name) => this.#named.has(name))) return null;
    for (const name of names) this.#named.add(name);
    const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : "";
    const [what, gets] = names.length === 1 ? ["partition", "gets"] : ["partitions", "get"];
    return `The watermark waits for the ${what} ${names.slice(0, namedMax).join(", ")}${more}, which ${gets} no rows, so windows do not close. To continue without partitions that are silent, SET 'table.exec.source.idle-timeout' = '10 s'.`;
  }
}
