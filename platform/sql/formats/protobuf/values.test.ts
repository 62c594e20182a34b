// Unsigned numbers of Protobuf that a BIGINT cannot hold.
import { expect, test } from "vitest";
import { bigintType, decimalType, mapType, stringType } from "../../types/index.ts";
import { rowFromMessage } from "./values.ts";

test("an unsigned number from 2^63 on is counted in a BIGINT, and exact in a DECIMAL", () => {
  const large = 2n ** 64n - 1n;
  const changed: string[] = [];
  const types = { a: bigintType, b: mapType(bigintType, stringType), c: decimalType(20, 0) };
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }));
  const read = rowFromMessage(fields, { changed: (reason, sample) => changed.push(`${reason}: ${sample}`) });
  const row = read({ a: large, b: { [`${large}`]: "x" }, c: large });
  expect(row).toEqual([-1, { keys: [-1], values: ["x"] }, large]);
  expect(changed).toEqual(
    ["a", "a key of b"].map((name) => `${name} is not a valid BIGINT, and was read as a negative number: ${large}`),
  );
});
