import { Decimal, decimal, schemaOf, struct, time } from "@blumfeld/connect";
import { parquetMetadata, parquetReadObjects } from "hyparquet";
import { expect, test } from "vitest";
import { avroFormat } from "./avro.ts";
import { type ObjectFormat, UnfitValue } from "./format.ts";
import { parquetFormat } from "./parquet.ts";

const currency = schemaOf("string", { isOptional: true, defaultValue: "EUR" });

async function fileOf(format: ObjectFormat, precision: number, price: Decimal): Promise<Buffer> {
  const parameters = { "connect.decimal.precision": String(precision) };
  const schema = struct({ price: decimal(price.scale, { parameters }), currency });
  const encoder = format.encoder(schema, "seed");
  encoder.add({ price, currency: null }, schema);
  return Buffer.concat(await encoder.finish());
}

test.each([
  [0, new Decimal(1250n, 2), [38, 2], [64, 2]],
  [2, new Decimal(12n, 5), [5, 5], [5, 5]],
  [2, new Decimal(12n, -3), [5, 0], [5, 0]],
  [65, new Decimal(5n, 1), [38, 1], [65, 1]],
  [0, new Decimal(125n * 10n ** 126n, 127), [38, 18], [191, 127]],
])(
  "a decimal with the precision %i gets a type that the format allows (%#)",
  async (precision, price, parquet, avro) => {
    const file = Uint8Array.from(await fileOf(await parquetFormat("none"), precision, price)).buffer;
    const column = parquetMetadata(file).schema[1]!;
    expect([column.precision, column.scale]).toEqual(parquet);
    expect(await parquetReadObjects({ file })).toEqual([
      { price: expect.closeTo(price.toNumber(), 9), currency: null },
    ]);
    const header = (await fileOf(avroFormat("null"), precision, price)).toString("latin1");
    expect(header).toContain(`"scale":${avro[1]},"precision":${avro[0]},`);
  },
);

test("a value that its column cannot hold is refused", async () => {
  const parquet = await parquetFormat("none");
  for (const format of [parquet, avroFormat("null")])
    await expect(fileOf(format, 3, Decimal.parse("12.34"))).rejects.toThrow(UnfitValue);
  await expect(fileOf(parquet, 0, new Decimal(1n, 127))).rejects.toThrow("more than 18 digits after the point");
});

test("the time 24:00 is refused, because readers fail at it or show 00:00", async () => {
  const schema = struct({ closes: time() });
  for (const format of [await parquetFormat("none"), avroFormat("null")])
    expect(() => format.encoder(schema, "seed").add({ closes: new Date(86_400_000) }, schema)).toThrow("24:00");
});
