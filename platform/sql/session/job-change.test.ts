import { expect, test } from "vitest";
import type { Connectors } from "../connectors/index.ts";
import { type Definition, hasCommonSink, inPlaceWarnings } from "./job-change.ts";

function jobWith(side: string, option: string, value: string): Definition {
  const table = { path: ["a", "b", "copy"], table: { options: new Map([[option, value]]) } };
  return { plan: { createJob: () => ({ sources: [], sinks: [], [side]: [{ table }] }) } } as unknown as Definition;
}

test.each([
  ["properties.bootstrap.servers", "localhost:1", "localhost:2", false],
  ["properties.bootstrap.servers", "localhost:1", "localhost:2,127.0.0.1:1", true],
  ["url", "jdbc:postgresql://localhost/europe", "jdbc:postgresql://localhost/america", false],
  ["url", "jdbc:postgresql://localhost/shop", "jdbc:postgresql://app@localhost/shop?ssl=true", true],
  ["hosts", "http://localhost:1;http://localhost:2", "http://localhost:2", true],
  ["hosts", "http://localhost:1", "http://localhost:2", false],
  ["database", "europe", "america", false],
  ["topic", "one", "other", false],
  ["avro-confluent.url", "http://localhost:1", "http://localhost:2", true],
  ["sink.parallelism", "1", "2", true],
])("tables whose %s is %s and %s are the same: %s", (option, one, other, isSame) => {
  expect(hasCommonSink(jobWith("sinks", option, one), jobWith("sinks", option, other))).toBe(isSame);
  for (const side of ["sources", "sinks"])
    expect(inPlaceWarnings(jobWith(side, option, one), jobWith(side, option, other), {} as Connectors)).toEqual(
      isSame ? [] : [expect.stringContaining("The table copy has another address")],
    );
});
