// Fails a result that the sink's topic would refuse, before it is sent. A transaction could not do without it afterwards.
import type { Row } from "@blumfeld/sql/values";
import type { FixedKeyProcessorContext, FixedKeyRecord } from "@blumfeld/streams";
import type { QueryRun } from "../base/environment.ts";
import type { Key, RowStream } from "./relation.ts";
import { UnwritableRecord } from "./source-rows.ts";

/**
 * Adds a step that throws UnwritableRecord for a result that the sink's topic would refuse: one whose timestamp is more
 * than `behindMsMax` old, or one without a key for a compacted topic. The step is omitted if the topic's settings allow
 * both.
 */
export function failOnUnwritable(
  results: RowStream,
  { isStream }: { readonly isStream: boolean },
  { limits, now }: QueryRun,
): RowStream {
  const { behindMsMax = Number.POSITIVE_INFINITY } = limits ?? {};
  // The rows of a table always have a key.
  const needsKey = isStream && limits?.needsKey === true;
  if (!needsKey && behindMsMax > Number.MAX_SAFE_INTEGER) return results;
  return results.processValues(() => {
    let context: FixedKeyProcessorContext<Key | null, Row | null>;
    return {
      init(own: typeof context) {
        context = own;
      },
      process(record: FixedKeyRecord<Key | null, Row | null>) {
        if (needsKey && record.key === null)
          throw new UnwritableRecord("The result has no key, which a compacted topic needs. Add PARTITION BY");
        if (now() - record.timestamp > behindMsMax)
          throw new UnwritableRecord(
            `The result's timestamp ${record.timestamp} is more than ${behindMsMax} ms old. Raise the topic's message.timestamp.before.max.ms`,
          );
        context.forward(record);
      },
    };
  });
}
