// What `blum lake status` says about the freshness of one table.
import { Evidence, Pipelines, type Step } from "@blumfeld/core/freshness";
import { expect, test } from "vitest";
import { freshnessCell, heldBackLines } from "../freshness/freshness-text.ts";
import { tableFreshness } from "./table-freshness.ts";

type Table = Parameters<typeof tableFreshness>[1];

function shown(table: Partial<Table>, ofSource: Partial<Step> = {}): string {
  const evidence = new Evidence({ wallMs: () => 0 });
  evidence.prove({ timeMs: 0 });
  const losses = [{ reason: "Another table lacks rows.", topics: null }];
  const step = {
    kind: "connector",
    reads: [],
    writes: [],
    tasks: [evidence.report()],
    stageCount: 1,
    obstacle: null,
    losses,
  };
  const all = new Pipelines(
    [
      { ...step, name: "lake" },
      { ...step, name: "shop", ...ofSource },
    ],
    3000,
  );
  const sources = [{ connector: "shop", state: "RUNNING", problem: null }];
  const freshness = tableFreshness(all, { connector: "lake", sources, notices: [], ...table }, 3000);
  const output = { kind: "connector", name: "lake", freshness };
  return freshnessCell(freshness, 3000) + heldBackLines([output, output]);
}

test("a loss counts only for the table that has its notice", () => {
  expect(shown({})).toBe("3 s ago");
  const notices = [{ connector: "shop", subject: "log", kind: "missing", text: "", sinceMs: 0 }] as const;
  expect(shown({ notices })).toMatch(/^incomplete\n.*shop, which lacks data. It has the notice log .*\n$/);
});

test("a source counts although it has written no topic, or is gone", () => {
  expect(shown({}, { obstacle: { state: "stalled", reason: "" } })).toMatch(/^3 s ago, stalled\n.*connector shop/);
  expect(shown({}, { obstacle: { state: "starting", reason: "" } })).toBe("3 s ago, starting");
  expect(shown({ sources: [{ connector: "gone", state: "MISSING", problem: null }] })).toMatch(
    /^stalled\n.*connector gone/,
  );
  expect(shown({ connector: null })).toBe("-");
});
