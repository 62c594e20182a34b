// Each line of the golden data has an old and a new schema, the differences that a registry finds, and those of them that make the schemas incompatible.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, it } from "vitest";
import { finish } from "../steps.ts";
import { differencesOf } from "./compare.ts";
import { JsonSchema } from "./json-schema.ts";

interface Line {
  readonly note: string;
  readonly old: unknown;
  readonly new: unknown;
  readonly compatible: boolean;
  readonly lenient: boolean;
  readonly changes: readonly string[];
  readonly because: readonly string[];
}

const file = "services/json-schema-compatibility.jsonl";
const lines = goldenObjects<Line>(file);
const sorted = (types: readonly string[]): readonly string[] => [...new Set(types)].sort();

describe.skipIf(missingGolden(file))("JSON schemas are as compatible as in Confluent's registry", () => {
  it.each(lines)("$note", (line) => {
    const old = new JsonSchema(JSON.stringify(line.old), []);
    const updated = new JsonSchema(JSON.stringify(line.new), []);
    const because = updated.incompatibilitiesWith(old).map(({ errorType }) => errorType);
    expect(sorted(finish(differencesOf(old.resources, updated.resources, "STRICT")).map(({ type }) => type))).toEqual(
      line.changes,
    );
    expect(sorted(because)).toEqual(line.because);
    expect(because.length === 0).toBe(line.compatible);
    expect(updated.incompatibilitiesWith(old, { policy: "LENIENT" }).length === 0).toBe(line.lenient);
  });
});
