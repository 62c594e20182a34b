import { expect, test, vi } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import {
  checksumOf,
  encodeHeader,
  type FileHeader,
  fileName,
  readFile,
  readHeader,
  writtenBytes,
} from "./backup-file.ts";

test(
  "a long header is read in two steps, and a header belongs to one name",
  withFakes(async ({ source, store }) => {
    const header = {
      generation: 1,
      sequence: 2,
      writer: source.options.ports!.random!.bytes(20_000).toString("base64"),
      chunks: [
        [0, 0, 1, 2, 0, false],
        [1, 0, 1, 1, checksumOf([Buffer.of(3)]), true],
      ],
    } as unknown as FileHeader;
    const bytes = encodeHeader(header);
    for (const place of [
      { generation: 2, sequence: 2 },
      { generation: 1, sequence: 1 },
    ]) {
      await store.create(fileName(place), [bytes]);
      await expect(readHeader(store, place)).rejects.toThrow("the content of another file");
    }
    await store.create(fileName(header), [bytes, Buffer.of(1, 2, 3)]);
    const read = vi.spyOn(store, "read");
    expect([await readHeader(store, header), await writtenBytes(store, header)]).toEqual([header, bytes.length + 3]);
    expect(read.mock.calls.map(([, bytesMax]) => bytesMax)).toEqual([16_384, bytes.length, 12]);
    const memory = Buffer.alloc(40_000);
    const { chunks } = await readFile(store, header, (topic) => topic === 1, memory);
    expect([chunks, memory[bytes.length]]).toEqual([
      [{ topic: 1, partition: 0, endOffset: 1, hasTransactions: true, batches: Buffer.of(3) }],
      1,
    ]);
    read.mockResolvedValueOnce(Buffer.alloc(40));
    await expect(readHeader(store, header)).rejects.toThrow("is not a file of a backup");
    read.mockResolvedValueOnce(bytes.subarray(0, 12)).mockResolvedValueOnce(bytes.subarray(0, 12));
    await expect(readHeader(store, header)).rejects.toThrow("damaged header: unexpected end");
  }),
);

test("the checksum of several pieces is the CRC-32C of all their bytes", () => {
  expect(checksumOf([Buffer.from("1234"), Buffer.from("56789")])).toBe(0xe3069283);
});

test(
  "a later format and a cut-off beginning are told apart",
  withFakes(async ({ store }) => {
    vi.spyOn(store, "read")
      .mockResolvedValueOnce(Buffer.from("BLUMBAK3"))
      .mockResolvedValueOnce(Buffer.from("BLUMBAK1"));
    for (const text of ["has the format of a later release", "is not a file of a backup"])
      await expect(readHeader(store, { generation: 1, sequence: 0 })).rejects.toThrow(text);
  }),
);
