// What the watch reports when collections and settings change.
import type { Config } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import type { Findings, KnownTables, Resyncs } from "../../cdc/resync/resyncs.ts";
import { rowSettingsText } from "../../cdc/settings/row-settings-text.ts";
import { Notices } from "../../cdc/task/notices.ts";
import { CollectionWatch, namespaceOf } from "./collection-watch.ts";

const named = (coll: string, type = "collection") => ({ db: "s", coll, type });

/** Collections have one letter, and by default all but `x` are captured. */
function shop() {
  let known: KnownTables | null = null;
  const reported: string[] = [];
  const notices = new Notices();
  const report = vi.fn(async ({ joined = [], known: present, losses = [] }: Findings) => {
    known = present ?? known;
    reported.push(
      ...losses.map(({ about, text }) => `${about}: ${text}`),
      ...joined.map(({ name }) => `${name} joined`),
    );
  });
  async function start(names: string, settings: Config = {}, isSnapshot = false): Promise<CollectionWatch> {
    const config = { "topic.prefix": "p", "collection.exclude.list": "s.x", ...settings };
    const resyncs = { rowSettings: rowSettingsText(config), known: () => known, report } as unknown as Resyncs;
    const watch = new CollectionWatch({
      config,
      resyncs,
      notices,
      isCaptured: ({ coll, db }) => `${db}.${coll}` !== config["collection.exclude.list"],
    });
    await watch.begin([...[...names].map((name) => named(name)), named("v", "view")], isSnapshot);
    return watch;
  }
  /** `tables` are the known collections, with a minus if they are no longer captured. `texts` are the new findings. */
  function expectState(tables: string, ...texts: string[]): void {
    expect([...known!.tables.values()].map(({ id, shape }) => (shape === 1 ? "" : "-") + id.name).join(" ")).toBe(
      tables,
    );
    expect(reported.splice(0)).toEqual(texts.map((text) => expect.stringContaining(text)));
  }
  return { expectState, notices, report, start };
}

test.each([
  ["a", null, "-a b", ["s.a was dropped,"]],
  ["a", "x", "-a b", ["s.a was renamed to s.x"]],
  ["a", "b", "-a b", ["s.a was renamed to s.b", "s.b was replaced"]],
  ["x", "c", "a b c", ["c joined"]],
  ["tmp.agg_out.1", null, "a b", []],
])("%s becomes %s", async (from, to, tables, texts) => {
  const { expectState, report, start } = shop();
  await (await start("abx")).onRemoved(named(from), to === null ? null : named(to));
  expectState(tables, ...texts);
  expect(report).toHaveBeenCalledTimes(texts.length === 0 ? 1 : 2);
});

test("the temporary collection of $out is forgotten without a loss", async () => {
  const { expectState, start } = shop();
  const watch = await start("a");
  await watch.onCreated(named("tmp.agg_out.1"));
  expectState("a tmp.agg_out.1");
  await watch.onRemoved(named("tmp.agg_out.1"), null);
  expectState("a");
});

test.each(["database.include.list", "collection.include.list", "capture.target"])(
  "collections join with a new %s",
  async (setting) => {
    const { expectState, start } = shop();
    await start("a");
    await start("ab");
    expectState("a");
    await start("ab", {}, true);
    expectState("a b");
    await start("abc", { [setting]: "s" });
    expectState("a b c", "c joined");
  },
);

test("a changed setting concerns only its fields, in collections that stay captured", async () => {
  const { expectState, start } = shop();
  await start("ab", { "field.exclude.list": "s.*.kept,s.*.old" });
  await start("ab", { "field.exclude.list": "s.*.kept,s.*.new.inner", "collection.exclude.list": "s.b" });
  expectState("a -b", "column new.inner: The field new.inner of s.a is omitted now", "old of s.a is no longer omitted");
});

test("a lost oplog concerns the known collections and those that were created meanwhile", async () => {
  const { expectState, start } = shop();
  await (await start("a")).onLogLost("restored", [named("b"), named("x")]);
  expectState("a b", "s.a may be lost: restored", "s.b may be lost");
});

test.each<[Config, boolean]>([
  [{ "capture.target": "s", "collection.include.list": " " }, false],
  [{ "capture.target": "s.v" }, true],
  [{ "collection.include.list": "s.*" }, true],
])("with %j, the notice about time series names views too: %s", async (settings, namesViews) => {
  const { notices, start } = shop();
  const watch = await start("a", settings);
  expect(notices.text !== null).toBe(namesViews);
  watch.noticeUnwatchable([named("a"), named("t", "timeseries"), named("x", "timeseries"), named("v", "view")]);
  expect(notices.text).toContain(namesViews ? "of s.t, s.v. " : "of s.t. ");
});

test("an event without a namespace has empty names", () => {
  expect(namespaceOf(undefined)).toEqual({ db: "", coll: "" });
});
