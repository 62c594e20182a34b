// Holds the options of Flink's connectors and formats against ours. To add one:
//
// 1. List all of Flink's options in a file `NAME.options.txt` beside the source, in the form that
//    original-options.test.ts describes. The heading is `[sql:kafka]` for a connector, and `[sql:format:csv]` for a
//    format, whose options are written without `csv.`.
//
// 2. Read each option with `TableOptions`, whatever the other options say, or declare it there with
//    `refuse` or `withoutEffect`. An option that changes a result on Flink may not be without effect.

import type { ConnectedTable } from "@blumfeld/sql/connectors/connector.ts";
import { builtInConnectors } from "@blumfeld/sql/connectors/index.ts";
import { OptionsError, type OptionsReport } from "@blumfeld/sql/connectors/table-options.ts";
import { formatFinder } from "@blumfeld/sql/formats/index.ts";
import { ownOptions } from "@blumfeld/sql/session/flink-rules/tables.ts";
import { stringType } from "@blumfeld/sql/types/index.ts";
import { describe, expect, test } from "vitest";
import { optionLists, weighty } from "./option-lists.ts";

/** Words in the names of options that decide which rows there are, or which values they have. */
const decisive =
  /(^|[._-])(watermark|startup|bounded|(?<=partition\.\w+-)bound|semantic|guarantee|null|ignore|delimiter|encoding|charset|zone)($|[._-])/;

const findFormat = formatFinder();
const connectors = new Map(builtInConnectors(findFormat, []).map((each) => [each.name, each]));

function check(component: string, options: ReadonlyMap<string, string>): void {
  const columns = [{ name: "a", type: stringType }];
  const [, kind, format] = component.split(":");
  if (kind === "format") {
    findFormat(format!).check({ columns, options, topic: "t", isKey: false, timeZone: "UTC", dropped() {} });
    return;
  }
  const table: ConnectedTable = {
    path: ["c", "d", "t"],
    table: { options, partitionKeys: [] } as unknown as ConnectedTable["table"],
    columns: columns.map((column) => ({ ...column, metadata: null })),
    primaryKey: [0],
  };
  connectors.get(kind!)!.abilities(table);
}

/** Gives the component one option together with one that it cannot know, so that it always reports. */
function reportOn(component: string, option: string): OptionsReport {
  try {
    check(component, new Map([option, "no-such-option"].map((name) => [name, "1"])));
  } catch (error) {
    if (error instanceof OptionsError && "report" in error) return error.report;
    throw error;
  }
  throw new Error(`${component} accepts an unknown option`);
}

/** Flink takes these options too, though its factories do not list them. */
const alsoOfFlink = ["connector", "property-version", "schema-registry.url", "schema-registry.subject"];

const lists = [...optionLists()].filter(([name]) => name.startsWith("sql:"));

describe.each(lists)("%s", (component, options) => {
  test("each option of Flink works, is refused, or is declared to be without effect", () => {
    expect(options.flatMap((name) => reportOn(component, name).unknown.filter((each) => each === name))).toEqual([]);
  });

  test("blum sql check knows each option that Flink lacks", () => {
    const own = ownOptions[component.split(":").at(-1)!] ?? [];
    const listed = new Set([...options, ...own, ...alsoOfFlink]);
    expect(reportOn(component, "no-such-option").known.filter((name) => !listed.has(name))).toEqual([]);
  });

  test("an option without effect is one of Flink's, has a reason, and does not bear on results", () => {
    const idle = [...reportOn(component, "no-such-option").withoutEffect];
    expect(idle.filter(([name, reason]) => !options.includes(name) || reason.trim() === "")).toEqual([]);
    expect(idle.filter(([name]) => weighty.test(name) || decisive.test(name))).toEqual([]);
  });
});
