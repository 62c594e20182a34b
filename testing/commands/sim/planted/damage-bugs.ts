// Bugs in the handling of damaged and outdated disks. Release 0.4 behaves like all of them but the last.
import { Repairs } from "@blumfeld/broker/healing/repairs.ts";
import { Scrubber } from "@blumfeld/broker/healing/scrubber.ts";
import { type LogSlice, PartitionLog } from "@blumfeld/core/log";
import { StartCheck } from "@blumfeld/core/log/internals";
import { crc32c, wholeSizeAt } from "@blumfeld/core/model";
import { Lineage, MetadataHealer } from "@blumfeld/core/quorum/internals";
import { uncheckedBytes } from "../../../support/replicas/stored-files.ts";
import { damageScenario } from "../damage/damage-sim.ts";
import type { EpisodeName } from "../damage/episodes.ts";
import type { ClusterBug } from "./cluster-bugs.ts";
import { replaceMethod } from "./plant.ts";

const historyOf = (name: EpisodeName) =>
  damageScenario({ names: [name], isAged: true, isDynamic: false, hasCopies: false });
const doNothing = () => () => {};
const mixHistories = () => replaceMethod(Lineage, "contradiction", () => () => null);

/** The check is a function, which cannot be replaced. Checksums that always fit have the same effect. */
function withFittingChecksums(slice: LogSlice): LogSlice {
  async function readAsync(target: Buffer, position: number): Promise<number> {
    const count = await slice.file.readAsync(target, position);
    for (let rest = target; wholeSizeAt(rest, 0) > 0; rest = rest.subarray(wholeSizeAt(rest, 0)))
      rest.writeUInt32BE(crc32c(rest.subarray(uncheckedBytes + 4, wholeSizeAt(rest, 0))), uncheckedBytes);
    return count;
  }
  return { ...slice, file: Object.assign(Object.create(slice.file), { readAsync }) };
}

export const damageBugs: readonly ClusterBug[] = [
  {
    name: "last-disk-is-emptied",
    what: "a node joins the cluster that two empty disks have founded, once its first metadata segment is deleted",
    history: historyOf("two disks are empty"),
    plant: mixHistories,
  },
  {
    name: "restored-voter-drops-topic",
    what: "a node gives up metadata that it knew to be committed",
    history: historyOf("a restored voter meets an absent one"),
    plant: mixHistories,
  },
  {
    name: "damage-is-not-looked-for",
    what: "nothing reads old segments",
    plant: () => replaceMethod(Scrubber, "run", () => async () => {}),
  },
  {
    name: "damage-is-not-repaired",
    what: "a damaged replica keeps leading, and fetches no copy",
    plant: () => replaceMethod(Repairs, "look", doNothing),
  },
  {
    name: "coordinator-loads-damage",
    what: "a group coordinator does not verify checksums",
    plant: () =>
      replaceMethod(
        PartitionLog,
        "read",
        (original) =>
          function (...args) {
            const found = original.call(this, ...args) as ReturnType<PartitionLog["read"]>;
            const isOfGroups = String(this.path).includes("__consumer_offsets");
            return isOfGroups && found.kind === "slice" ? withFittingChecksums(found) : found;
          },
      ),
  },
  {
    name: "metadata-stays-damaged",
    what: "a running controller does nothing about damage in its metadata log",
    plant: () => replaceMethod(MetadataHealer, "onDamagedLog", doNothing),
  },
  {
    name: "clean-stop-is-believed",
    what: "a start does not compare the files with what the clean stop has recorded",
    history: historyOf("a copy is interrupted"),
    plant: () => replaceMethod(StartCheck, "compareWithStop", doNothing),
  },
  {
    name: "compaction-raises-alarm",
    what: "the gaps of a compacted log count as damage",
    history: historyOf("no damage"),
    plant: () =>
      replaceMethod(
        PartitionLog,
        "read",
        (original) =>
          function (...args) {
            (this.forCleaner as PartitionLog["forCleaner"]).isGapless = true;
            return original.call(this, ...args);
          },
      ),
  },
];
