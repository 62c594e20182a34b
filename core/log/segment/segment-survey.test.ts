import { MemoryDisk } from "@blumfeld/host/disk";
import { plainBatch } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { batchBaseOffset } from "../../model/index.ts";
import { readAsync } from "./segment-reader.ts";
import { type SurveyedFile, surveySegment } from "./segment-survey.ts";

const pair = (baseOffset: number) => plainBatch(2, 0, { baseOffset });
const size = pair(0).length;
const broken = (baseOffset: number) => pair(baseOffset).fill(9, 70);
const noise = Buffer.alloc(size, 9);
const zeros = Buffer.alloc(size);

/** Returns the offsets of the sound batches, then the holes, whose positions count batches. */
async function survey(parts: (number | Buffer)[], more: Partial<SurveyedFile> = {}): Promise<string> {
  const disk = new MemoryDisk();
  disk.writeFileAtomic("/log", Buffer.concat(parts.map((part) => (typeof part === "number" ? pair(part) : part))));
  const file = disk.open("/log", "read");
  const subject = { file, sizeBytes: file.sizeBytes(), baseOffset: 10, endOffset: 20, isGapless: false, ...more };
  const offsets: number[] = [];
  const reading = surveySegment(subject, (head) => offsets.push(batchBaseOffset(head, 0)));
  const { hasGaps, holes } = await readAsync(reading, async () => {});
  const texts = holes.map(
    (hole) =>
      `${hole.cause} ${hole.startOffset}-${hole.endOffset} at ${hole.position / size}-${hole.endPosition / size}`,
  );
  return [offsets.join(), ...texts, ...(hasGaps ? ["gaps"] : [])].join("; ");
}

test.each<[string, (number | Buffer)[]]>([
  ["10,12", [10, 12]],
  ["10,13,15,18; gaps", [10, 13, 15, 18]],
  ["10; order 12-20 at 1-2", [10, 19]],
  ["10,14; order 12-14 at 1-2", [10, 11, 14]],
  ["10,14; order 12-14 at 1-2", [10, 16, 14]],
  ["10,18; order 12-18 at 1-3", [10, 16, 12, 18]],
  ["10,14,18; order 16-18 at 2-3; gaps", [10, 14, 11, 18]],
  ["12,16; checksum 10-12 at 0-1; order 14-16 at 2-3", [broken(10), 12, 2, 16]],
  ["14; order 10-14 at 0-2", [2, broken(12), 14]],
  ["12; checksum 10-12 at 0-1; checksum 14-20 at 2-3", [broken(10), 12, noise]],
  ["12; checksum 10-12 at 0-1; checksum 14-20 at 2-3", [noise, 12, zeros]],
  ["12; checksum 10-12 at 0-1; checksum 14-20 at 2-3", [noise, 12, pair(14).fill(1, 9, 10)]],
  ["; checksum 10-20 at 0-3", [noise, 12, noise]],
  ["; checksum 10-20 at 0-3", [noise, 12, 20]],
  ["; checksum 10-20 at 0-3", [noise, 12, 9]],
  ["10,12; checksum 12-12 at 1-2", [10, noise, 12]],
])("a survey finds %s", async (expected, parts) => {
  expect(await survey(parts)).toBe(expected);
});

test("a log without gaps has them only behind damage", async () => {
  expect(await survey([10, 13], { isGapless: true })).toBe("10; order 12-20 at 1-2");
  expect(await survey([10, noise, 14], { isGapless: true })).toBe("10,14; checksum 12-14 at 1-2");
});

test("the end of a short file is missing", async () => {
  expect(await survey([10], { sizeBytes: 3 * size })).toBe("10; missing 12-20 at 1-3");
});
