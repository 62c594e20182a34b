// Compares core/protocol's tables of APIs and errors, and the choice of a record's partition, with data read from Kafka 4.4's classes.

import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { apis, errorOf, errorRows, hashPositive, murmur2, partitionOfKey } from "./index.ts";

function rowsOf(file: string): string[][] {
  return goldenLines(`protocol/${file}`)
    .slice(1)
    .map((row) => row.split("\t"));
}

describe("facts of Kafka 4.4", () => {
  test.skipIf(missingGolden("protocol/errors.tsv"))("errors", () => {
    expect(errorRows.map(({ code, name, retriable }) => [String(code), name, String(retriable)])).toEqual(
      rowsOf("errors.tsv").map((row) => row.slice(0, 3)),
    );
    for (const { message } of errorRows) expect(message).not.toBe("");
    expect(errorOf(9999).name).toBe("UNKNOWN_SERVER_ERROR");
  });

  test.skipIf(missingGolden("protocol/api-keys.tsv"))("API keys", () => {
    const ours = [...apis.values()].map((api) => [
      String(api.key),
      api.upperName,
      String(api.minVersion),
      String(api.maxVersion),
      String(api.latestStableVersion),
      String(api.flexibleFrom),
      [...api.listeners]
        .map((one) => one.toUpperCase())
        .sort()
        .join(", "),
      String(api.requestHeaderVersion(api.maxVersion)),
      String(api.responseHeaderVersion(api.maxVersion)),
    ]);
    const facts = rowsOf("api-keys.tsv").map((row) => row.map((cell) => cell.replace(/^\[(.*)\]$/, "$1")));
    expect(ours).toEqual(facts);
  });

  test.skipIf(missingGolden("protocol/murmur2.tsv"))("murmur2", () => {
    const rows = rowsOf("murmur2.tsv");
    expect(rows.length).toBeGreaterThan(0);
    for (const [hex, hash, positive, partition] of rows) {
      const key = Buffer.from(hex!, "hex");
      expect([murmur2(key), hashPositive(murmur2(key)), partitionOfKey(key, 6)]).toEqual(
        [hash, positive, partition].map(Number),
      );
    }
  });
});
