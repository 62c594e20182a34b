// Bugs of the standby, the backup and the restore that their simulation has to find.
import { type AppendOptions, PartitionLog } from "@blumfeld/core/log";
import { batchSetCreateTime, batchSetLeaderEpoch, iterateBatches, type RecordBatchView } from "@blumfeld/core/model";
import { GenerationWriter } from "@blumfeld/standby/backup/generation-writer.ts";
import type { Group } from "@blumfeld/standby/base";
import { type Cursor, LogCopier, type Slice } from "@blumfeld/standby/copy";
import { MomentScan } from "@blumfeld/standby/restore/moment-scan.ts";
import type { TransactionPart } from "@blumfeld/standby/restore/transaction-cut.ts";
import { Follower } from "@blumfeld/standby/standby";
import { type PlantedBug, replaceGetter, replaceMethod } from "./plant.ts";

export const standbyBugs: readonly PlantedBug[] = [
  {
    name: "last-batch-not-compared",
    what: "a copy continues without comparing its last batch with the source's",
    plant: () =>
      replaceMethod(
        LogCopier,
        "copy",
        (real) =>
          function (cursors, untilMs) {
            for (const cursor of cursors as Cursor[]) cursor.lastBatch = null;
            return real.call(this, cursors, untilMs);
          },
      ),
  },
  {
    name: "foreign-epochs-unknown",
    what: "a promoted topic tells consumers with the source's epochs that its log was truncated",
    plant: () => replaceGetter(PartitionLog, "copiedEndOffset", () => () => 0),
  },
  {
    name: "producer-ids-kept",
    what: "a log takes its own producers for the copied ones with the same ids",
    plant: () =>
      replaceMethod(
        PartitionLog,
        "append",
        (real) =>
          function (bytes, how) {
            const { leaderEpoch, origin } = how as AppendOptions;
            if (origin !== "copy") return real.call(this, bytes, how);
            for (const { position } of iterateBatches(bytes as Buffer))
              batchSetLeaderEpoch(bytes as Buffer, position, leaderEpoch);
            return real.call(this, bytes, { ...(how as AppendOptions), origin: "replication" });
          },
      ),
  },
  {
    name: "open-transactions-stay",
    what: "a promotion and a restore leave copied transactions open",
    plant: () => replaceMethod(PartitionLog, "activeProducers", () => () => []),
  },
  {
    name: "last-offsets-not-copied",
    what: "the groups' offsets are copied one too low",
    plant: () =>
      replaceMethod(
        Follower,
        "copyable",
        (real) =>
          function (groups) {
            const copied = real.call(this, groups) as Group[];
            return copied.map((group) => ({
              ...group,
              positions: group.positions.map((one) => ({ ...one, offset: one.offset - 1 })),
            }));
          },
      ),
  },
  {
    name: "transactions-cut-by-partition",
    what: "a restore decides about each partition's part of a transaction by itself",
    plant: () =>
      replaceGetter(
        MomentScan,
        "parts",
        (real) =>
          function () {
            return (real.call(this) as TransactionPart[]).map((part, index) => ({ ...part, producerId: index }));
          },
      ),
  },
  {
    name: "moment-ignored",
    what: "a restore takes everything up to the checkpoint after its moment",
    plant: () =>
      replaceMethod(
        MomentScan,
        "read",
        (real) =>
          function (name, point, batch) {
            const { buffer, position } = batch as RecordBatchView;
            batchSetCreateTime(buffer, position, 1_700_000_000_000);
            return real.call(this, name, point, batch);
          },
      ),
  },
  {
    name: "backup-skips-slices",
    what: "a backup moves on without storing the second of several partitions",
    plant: () =>
      replaceMethod(
        GenerationWriter,
        "append",
        (real) =>
          function (slices) {
            return real.call(
              this,
              (slices as Slice[]).map((slice, index) => (index === 1 ? { ...slice, batches: [] } : slice)),
            );
          },
      ),
  },
];
