import { DiskError } from "@blumfeld/core/base";
import { giveUpRange } from "@blumfeld/core/log";
import { batchAt, batchHeaderBytes, batchRefreshCrc, batchStamp } from "@blumfeld/core/model";
import { fileOf, pairBytes, rangeOf, TestReplica } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test } from "vitest";
import { attemptRepair, type CopiedRange } from "./repair-attempt.ts";
import { type RepairSource, type SourcePiece, SourceUnavailable } from "./repair-sources.ts";

const sound = (await TestReplica.filled()).disk.readFile(fileOf(0));

/** The offsets 0 to 5 are damaged. */
async function damaged(): Promise<TestReplica> {
  const replica = await TestReplica.filled();
  for (const index of [0, 1, 2]) replica.flip(fileOf(0), index * pairBytes + 70);
  await replica.scrub();
  return replica;
}

const emptied = await damaged();
await giveUpRange(emptied.log, rangeOf(0, 6));
const filler = { ...rangeOf(0, 8), records: emptied.disk.readFile(fileOf(0)) };

function piece(start: number, end: number, firstOffset = start): SourcePiece {
  return { ...rangeOf(start, end), records: sound.subarray((firstOffset / 2) * pairBytes, (end / 2) * pairBytes) };
}

function source(name: string, steps: (SourcePiece | Error)[], isForeign = false): RepairSource {
  return {
    name,
    isForeign,
    async *pieces() {
      for (const step of steps) {
        if (step instanceof Error) throw step;
        yield step;
      }
    },
  };
}

async function attempt(sources: RepairSource[], { log }: TestReplica, signal = new AbortController().signal) {
  const events: string[] = [];
  const onRepaired = (copy: CopiedRange): void => {
    const content = copy.hasFiller ? "filler" : `${copy.bytes / pairBytes} batches`;
    events.push(`${copy.source} ${copy.startOffset}-${copy.endOffset} ${content}`);
  };
  const obstacles = await attemptRepair({ log, sources, signal, onRepaired }, rangeOf(0, 6));
  return [...events, ...obstacles.map(({ kind, text }) => `${kind} ${text}`)].join("; ");
}

const whole = source("whole", [piece(0, 2), piece(2, 8)]);
const away = source("away", [new SourceUnavailable("down")]);
const thin = source("thin", [piece(0, 6, 2)]);

test.each([
  [/^whole 0-6 3 batches$/, [whole, away]],
  [/^$/, [source("empty", [])]],
  [
    /^a 0-2 1 batches; a 4-6 1 batches; b 2-4 1 batches$/,
    [source("a", [piece(0, 2), piece(4, 6)]), source("b", [piece(2, 4)])],
  ],
  [/^a 0-2 1 batches$/, [source("a", [piece(0, 2), piece(2, 6, 4), piece(6, 8)])]],
  [/^whole 0-6 3 batches$/, [thin, source("a", [filler]), whole]],
  [/^thin 0-6 2 batches$/, [thin]],
  [/^a 0-6 filler$/, [source("a", [filler])]],
  [
    /^a 0-2 1 batches; gap a: it has given records up; source away: down$/,
    [source("a", [piece(0, 2), { ...filler, startOffset: 2 }]), away],
  ],
  [/^gap thin: the copy has a gap at offset 0; source away: down$/, [thin, away]],
  [/^gap old \(Apache Kafka.*\): the copy has a gap at offset 0$/, [source("old", [piece(0, 6, 2)], true)]],
  [/^source a: the copy ends at offset 0$/, [source("a", [piece(0, 6, 6)])]],
  [/^local the copy cannot be written: .*ENOSPC$/, [source("a", [new DiskError("ENOSPC", "file", "write")]), whole]],
])("an attempt ends with %s", async (expected, sources) => {
  expect(await attempt(sources, await damaged())).toMatch(expected);
});

test("a bug, a stop or a busy log never looks like the lack of a copy", async () => {
  const replica = await damaged();
  await expect(attempt([source("a", [new Error("bug")])], replica)).rejects.toThrow("bug");
  await expect(attempt([source("a", [])], replica, AbortSignal.abort(new Error("stop")))).rejects.toThrow("stop");
  replica.log.forCleaner.damage.isRepairing = true;
  expect(await attempt([whole], replica)).toBe("local the log was busy");
});

test("neither an empty batch of compaction nor a filler behind the range counts as given up", async () => {
  const compacted = Buffer.from(filler.records).fill(0, batchAt.baseTimestamp, batchAt.producerId);
  batchRefreshCrc(compacted, 0);
  const behind = Buffer.from(filler.records.subarray(0, batchHeaderBytes));
  batchStamp(behind, 0, 6, 2);
  for (const records of [compacted, Buffer.concat([piece(0, 6).records, behind])])
    expect(await attempt([source("a", [{ ...filler, records }]), away], await damaged())).toMatch(
      /^a 0-6 \S+ batches$/,
    );
});

test("a foreign source does not fill a missing range of a compacted log", async () => {
  const replica = await TestReplica.filled();
  await replica.restart("stop", () => replica.disk.removeFile(fileOf(0)));
  Object.assign(replica.log.forCleaner, { cleanedOffset: 8 });
  expect(await attempt([{ ...whole, isForeign: true }], replica)).toContain("could bring deleted keys back");
});
