// Runs `blum kafka-dump-log` on data directories of Apache Kafka and compares the output with that of Kafka's own tool. testdata/kafka-dump-log.json has the
// arguments, the expected number of lines and their hash. `npm run check -- compat kafka-tool-names` compares both tools on a new directory.
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, sep } from "node:path";
import type { Uuid } from "@blumfeld/core/base";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { encodeRemoteLogRecord } from "@blumfeld/core/protocol";
import { goldenPath, isOwnGolden } from "@blumfeld/testing/golden";
import { unpack } from "@blumfeld/testing/suites/data-dirs/untar.ts";
import { oldMessages } from "@blumfeld/testing/support/log/old-messages.ts";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { slashed } from "@blumfeld/testing/support/slashed.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

interface Case {
  readonly directory: string;
  /** A pattern for the paths of the files to dump, relative to the data directory. They are dumped in the order of their names. */
  readonly pattern: string;
  readonly options: readonly string[];
  readonly lineCount: number;
  readonly sha256: string;
}

const cases = JSON.parse(readFileSync(new URL("testdata/kafka-dump-log.json", import.meta.url), "utf8")) as Case[];
const folder = mkdtempSync(join(tmpdir(), "blumfeld-dump-log-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function filesOf(root: string, pattern: string): string[] {
  const wanted = new RegExp(pattern);
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => slashed(relative(root, join(entry.parentPath, entry.name))))
    .filter((path) => wanted.test(path) && statSync(join(root, path)).size > 0)
    .sort();
}

const archives = ["protocol/data-dirs/data-killed.tar.gz", "protocol/data-dirs/data-clean.tar.gz"];

describe.skipIf(!archives.every(isOwnGolden))("what Apache Kafka's own tool printed", () => {
  beforeAll(() => {
    for (const name of ["data-killed", "data-clean"]) {
      unpack(goldenPath(`protocol/data-dirs/${name}.tar.gz`), folder);
      renameSync(join(folder, "data"), join(folder, name));
    }
  });

  test.each(cases)("$directory $pattern $options", async ({ directory, lineCount, options, pattern, sha256 }) => {
    const root = slashed(join(folder, directory));
    const files = filesOf(root, pattern).map((path) => `${root}/${path}`);
    const { code, out } = await runBlumWith({}, "kafka-dump-log", "--files", files.join(","), ...options);
    const text = out.replaceAll(`${root}/`, "");
    expect(code).toBe(0);
    expect(text.split("\n").length - 1).toBe(lineCount);
    expect(createHash("sha256").update(text).digest("hex")).toBe(sha256);
  });
});

test("messages of magic 0 and 1, as Apache Kafka 4.3's own tool printed them", async () => {
  const path = join(folder, "00000000000000000100.log");
  writeFileSync(path, Buffer.concat(oldMessages.map(({ bytes }) => bytes)));
  const { code, out } = await runBlumWith(
    {},
    "kafka-dump-log",
    "--deep-iteration",
    "--print-data-log",
    "--files",
    path,
  );
  expect(code).toBe(0);
  const text = readFileSync(new URL("testdata/old-messages.txt", import.meta.url), "utf8");
  expect(out.replaceAll(folder + sep, "")).toBe(text);
});

test("records of __remote_log_metadata, as the classes of Apache Kafka describe themselves", async () => {
  const id = "AQIDBAUGBwgJCgsMDQ4PEA" as Uuid;
  const remoteLogSegmentId = { topicIdPartition: { name: "orders", id, partition: 3 }, id };
  const common = { brokerId: 2, eventTimestampMs: 1_700_000_000_001 };
  const builder = new RecordBatchBuilder();
  const segment = {
    remoteLogSegmentId,
    ...common,
    startOffset: 5,
    endOffset: 70,
    maxTimestampMs: 1_700_000_000_000,
    segmentLeaderEpochs: [0, 4].map((leaderEpoch) => ({ leaderEpoch, offset: leaderEpoch * 10 })),
    segmentSizeInBytes: 4096,
    remoteLogSegmentState: 0,
    customMetadata: Buffer.from("hello"),
    txnIndexEmpty: true,
  };
  const update = { remoteLogSegmentId, ...common, remoteLogSegmentState: 1, customMetadata: null };
  const gone = { topicIdPartition: remoteLogSegmentId.topicIdPartition, ...common, remotePartitionDeleteState: 2 };
  const records = [
    encodeRemoteLogRecord({ type: "RemoteLogSegmentMetadataRecord", version: 0, value: segment }),
    encodeRemoteLogRecord({ type: "RemoteLogSegmentMetadataUpdateRecord", version: 0, value: update }),
    encodeRemoteLogRecord({ type: "RemotePartitionDeleteMetadataRecord", version: 0, value: gone }),
  ];
  for (const record of records) builder.append(1_700_000_000_001, null, record);
  const path = join(folder, "00000000000000000000.log");
  writeFileSync(path, builder.build());
  const { out } = await runBlumWith(
    {},
    "kafka-dump-log",
    "--files",
    path,
    "--remote-log-metadata-decoder",
    "--skip-record-metadata",
  );
  const place = `${id}:orders-3`;
  const segmentId = `RemoteLogSegmentId{topicIdPartition=${place}, id=${id}}`;
  expect(out.split("\n").slice(3, 6)).toEqual([
    `| payload: RemoteLogSegmentMetadata{remoteLogSegmentId=${segmentId}, startOffset=5, endOffset=70, brokerId=2, maxTimestampMs=1700000000000, eventTimestampMs=1700000000001, segmentLeaderEpochs={0=0, 4=40}, segmentSizeInBytes=4096, customMetadata=Optional[CustomMetadata{5 bytes}], state=COPY_SEGMENT_STARTED, txnIdxEmpty=true}`,
    `| payload: RemoteLogSegmentMetadataUpdate{remoteLogSegmentId=${segmentId}, customMetadata=Optional.empty, state=COPY_SEGMENT_FINISHED, eventTimestampMs=1700000000001, brokerId=2}`,
    `| payload: RemotePartitionDeleteMetadata{topicPartition=${place}, state=DELETE_PARTITION_FINISHED, eventTimestampMs=1700000000001, brokerId=2}`,
  ]);
});
