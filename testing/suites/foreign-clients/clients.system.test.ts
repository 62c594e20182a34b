// The clients of other projects against the built broker, on one node and on three: each makes its own checks, and reads
// what all the others wrote. `npm run check -- compat NAME` runs one of them alone.

import { beforeAll, expect, test } from "vitest";
import { ourCommand } from "../../commands/compat/runner/broker.ts";
import { clients } from "../../commands/compat/runner/clients.ts";
import { runParts } from "../../commands/compat/runner/parts.ts";
import type { ClientReport } from "../../commands/compat/runner/report.ts";
import { partsOf } from "../../commands/compat/runs.ts";

const names = clients.map(({ name }) => name);
let reports: readonly ClientReport[];

beforeAll(async () => {
  const target = { kind: "command", command: ourCommand } as const;
  const options = { target, command: ourCommand, nodes: undefined, sniffed: false, verbose: false, keep: false };
  reports = await runParts(partsOf(new Set(names), options), 2, (line) => console.log(line));
}, 1_800_000);

const failuresOf = (some: readonly ClientReport[]): string[] =>
  some.flatMap(({ outcomes }) =>
    outcomes.filter(({ known, ok }) => !ok && !known).map(({ name, why }) => `${name}: ${why}`),
  );

test.each(names)("%s passes its checks", (name) => {
  const own = reports.filter(({ client }) => client === name);
  expect(failuresOf(own)).toEqual([]);
  expect(own.flatMap(({ outcomes }) => outcomes)).not.toEqual([]);
});

test("the brokers start, stay up, stop cleanly and start again", () => {
  expect(failuresOf(reports.filter(({ client }) => !names.includes(client)))).toEqual([]);
});
