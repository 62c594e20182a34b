import { expect, test, vi } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { tableReader } from "./table-reader.ts";

test(
  "a table is read from where it was left, and from its start if it is shorter or another topic",
  withFakes(async ({ source }) => {
    const pick = vi.fn((key: string, value: string) => (key === "other" ? null : value));
    const read = tableReader("t", pick);
    const itemsWith = async (...lines: string[]) => {
      source.tables.set(
        "t",
        lines.map((line) => ({ key: line.split("=")[0]!, value: line.split("=")[1] ?? null })),
      );
      await source.refresh();
      return [...(await read(source)).items].join(" ");
    };
    expect([
      await itemsWith("a=1", "b=2"),
      await itemsWith("a=1", "b=2", "a", "other=3"),
      pick.mock.calls.length,
      await itemsWith("c=4"),
    ]).toEqual(["a,1 b,2", "b,2", 3, "c,4"]);
    source.add("t");
    expect(await itemsWith("d=5")).toBe("d,5");
    for (const code of ["INVALID_REQUEST", "OFFSET_OUT_OF_RANGE"] as const) {
      source.faults.read = code;
      await expect(read(source)).rejects.toThrow(code);
    }
  }),
);
