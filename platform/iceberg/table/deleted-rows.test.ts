// A delete file whose path is stored once has the same bytes as one that is written row by row.
import { expect, test } from "vitest";
import { FileWriter } from "../files/file-writer.ts";
import { range, TableLab } from "../test-support/table-lab.ts";
import { writePositions } from "./deleted-rows.ts";
import { positionDeleteSchema as schema } from "./live-files.ts";

test.each([2, 10_000, 10_002])("%i positions are sorted, and each is written once", async (count) => {
  const { properties, store } = (await (await TableLab.create()).open()).view;
  const bytesOf = async (location: string, write: (file: FileWriter) => Promise<void>): Promise<Buffer> => {
    const file = await FileWriter.open(store, { location, schema, properties, partition: [], specId: 0 });
    await write(file);
    expect((await file.finish()).record_count).toBe(count);
    return store.read(location);
  };
  const path = "s3://lake/größe.parquet";
  const positions = range(0, count).map((at) => 3 * at);
  const plain = await bytesOf("s3://lake/plain", (file) => file.write(positions.map((at) => [path, BigInt(at)])));
  const filled = await bytesOf("s3://lake/filled", (file) =>
    writePositions(file, path, [0, ...positions.toReversed()]),
  );
  expect(filled.equals(plain)).toBe(true);
});
