// Tests small parts of the console's service: lists that send only changed rows, rates from counts, texts for positions in topics, words of shell commands,
// cells of CSV files, and checks of host names and paths.

import { execFileSync } from "node:child_process";
import { shellWord } from "@blumfeld/core/base";
import { csvCell } from "@blumfeld/operations/records/csv-cell";
import fc from "fast-check";
import { expect, test } from "vitest";
import type { List } from "../../contract/index.ts";
import { CountHistory } from "../base/count-history.ts";
import { RowVersions } from "../base/row-versions.ts";
import { parsePosition, positionText } from "../records/position.ts";
import { pageGuard } from "../requests/page-guard.ts";
import { addressAt } from "../requests/service-address.ts";

interface Row {
  readonly name: string;
  readonly size: number;
}

test("a page that takes every change has the list", () => {
  const lists = fc.array(
    fc.uniqueArray(fc.record({ name: fc.constantFrom(..."abcdef"), size: fc.nat(2) }), {
      selector: ({ name }) => name,
    }),
    { maxLength: 12 },
  );
  fc.assert(
    fc.property(lists, fc.infiniteStream(fc.boolean()), (versions, asks) => {
      const rows = new RowVersions<Row>("run", ["name", "size"], ({ name }) => name);
      let known = new Map<string, number>();
      let since: string | null = null;
      let list: readonly Row[] = [];
      const rowOf = (name: string): Row => list.find((row) => row.name === name)!;
      const rest = { atMs: 0, mayHaveMore: false, isFilling: false, errors: [] };
      const ask = (): void => {
        const answer = JSON.parse(String(rows.answer(since, rowOf, rest))) as List<Row>;
        const { gone, isWhole, rows: columns, version } = answer;
        if (isWhole) known = new Map();
        for (const name of gone) known.delete(name);
        for (const [at, name] of columns.name.entries()) known.set(name, columns.size[at]!);
        since = version;
      };
      for (const version of versions) {
        list = version;
        rows.replace(list);
        if (asks.next().value === true) ask();
      }
      ask();
      const last = versions.at(-1) ?? [];
      expect([...known].sort()).toEqual(last.map(({ name, size }) => [name, size]).sort());
    }),
    { numRuns: 100 },
  );
});

test("counts give rates, and a new thing does not inherit those of an old one", () => {
  const history = new CountHistory({ everyMs: 60_000, momentsMax: 3 });
  history.add(0, new Map([["old", 1_000]]));
  history.add(30_000, new Map([["old", 1_300]]));
  expect([history.rate("old"), history.counts("old")]).toEqual([10, [1_000]]);
  history.add(60_000, new Map([["new", 5]]));
  expect([history.rate("old"), history.rate("new"), history.counts("new")]).toEqual([null, null, [null, 5]]);
  history.add(120_000, new Map([["new", 65]]));
  expect([history.rate("new"), history.rates("new")]).toEqual([1, [null, 1]]);
});

test("a position is read back as it was written", () => {
  const topic = fc.record({
    topic: fc.constantFrom("a.b_c-d", "orders"),
    id: fc.constant("3DNd-d7iQ0q2fSlxUBw5Yw"),
    offsets: fc.array(fc.option(fc.maxSafeNat()), { minLength: 1 }),
  });
  fc.assert(
    fc.property(fc.array(topic, { minLength: 1, maxLength: 3 }), (topics) => {
      expect(parsePosition(positionText(topics))).toEqual(topics);
    }),
  );
  for (const text of ["", "1", "2!a!b!1", "1!a!b!zzzzzzzzzzz", "1!a!b!1;2"])
    expect(() => parsePosition(text)).toThrow("cannot be read");
});

// The console writes its commands for sh, which Windows lacks.
test.skipIf(process.platform === "win32")("a word in a command line arrives as it is", () => {
  const words = ["orders", "a b", "it's", "$(echo no)", "`echo no`", 'quo"te', "new\nline", "*", "-x"];
  const out = execFileSync("sh", ["-c", `printf '%s\\0' ${words.map(shellWord).join(" ")}`], { encoding: "utf8" });
  expect(out.split("\0").slice(0, -1)).toEqual(words);
});

test.each([
  ["=1+1", "'=1+1"],
  ["-5", "-5"],
  ["-5.25e3", "-5.25e3"],
  ["-5+A1", "'-5+A1"],
  ["@SUM(A1)", "'@SUM(A1)"],
  ["\tx", "'\tx"],
  ['a,"b"', '"a,""b"""'],
  ["=a,b", '"\'=a,b"'],
])("the cell %j is written as %j", (text, cell) => expect(csvCell(text)).toBe(cell));

test("only this machine's names are answered, and those that the settings allow", () => {
  const check = pageGuard({ hosts: ["Console.Example"] });
  const ask = (host: string) => () => check({ method: "GET", path: "/", headers: { host } });
  for (const host of ["localhost:8080", "127.0.0.1", "[::1]:80", "console.example", "LOCALHOST:1"])
    expect(ask(host)).not.toThrow();
  for (const host of ["example.test", "127.0.0.1.example.test", "localhost.example.test", "", "10.0.0.7:8080"])
    expect(ask(host)).toThrow("not addressed by this name");
});

test("a path that is passed on stays below the service's address", () => {
  const at = (path: string) => () => addressAt({ url: "http://127.0.0.1:1/registry" }, path);
  expect(at("/subjects/a%2Fb-value/versions")()).toBe("http://127.0.0.1:1/registry/subjects/a%2Fb-value/versions");
  for (const path of ["/../admin", "/compatibility/%2e%2e/subjects/a/versions", "/a\\..\\b"])
    expect(at(path)).toThrow("lead elsewhere");
});
