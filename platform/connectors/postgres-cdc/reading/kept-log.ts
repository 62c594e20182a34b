// Reports how much write-ahead log the database keeps for the connector's slot, and bounds it. Does no I/O.
import { type Config, RetriableError, type TaskReport } from "@blumfeld/connect";
import type { SlotFacts } from "./slot.ts";

const gibibyte = 1024 ** 3;
/** If the server keeps more log than this for the replication slot, the task's status says so. */
const keptBytesNoticed = gibibyte;
const boundSetting = "blumfeld.slot.kept.bytes.max";

type KeptLog = Pick<SlotFacts, "keptBytes" | "lagBytes">;

/** Makes the reader drop its slot. The next run then finds a lost log. */
export class SlotOverflow extends RetriableError {}

export function keptBytesBoundOf(config: Config): number {
  const bytesMax = Number(config[boundSetting] ?? 0);
  return bytesMax > 0 ? bytesMax : Number.POSITIVE_INFINITY;
}

export function checkKeptLog(config: Config, slot: string, facts: KeptLog | null): void {
  const bytesMax = keptBytesBoundOf(config);
  if (facts !== null && facts.keptBytes > bytesMax)
    throw new SlotOverflow(
      `the database kept ${facts.keptBytes} bytes of its log for the slot ${slot}, and ${boundSetting} is ${bytesMax}. So the connector has dropped the slot, and has to read all tables again. Raise the setting if the database's disk has room`,
    );
}

export function keptLogReport(slot: string, facts: KeptLog | null): TaskReport {
  if (facts === null) return { notice: null, measures: [] };
  const labels = { slot };
  const { keptBytes, lagBytes } = facts;
  const kept = `${(keptBytes / gibibyte).toFixed(1)} GiB`;
  const lagText = "Log that the connector has not confirmed to the database, in bytes.";
  const keptText = "Log that the database keeps for the connector's slot, in bytes.";
  return {
    notice:
      keptBytes < keptBytesNoticed
        ? null
        : `The database keeps ${kept} of its log for the slot ${slot}, until Kafka has the records. If this grows, see whether a transaction is open for long, or whether Kafka or this task is slow.`,
    measures: [
      { name: "blumfeld_cdc_slot_lag_bytes", help: lagText, value: lagBytes, labels },
      { name: "blumfeld_cdc_slot_kept_bytes", help: keptText, value: keptBytes, labels },
    ],
  };
}
