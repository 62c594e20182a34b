// Compares the user names for principals with those of Apache Kafka's own KerberosShortNamer (testdata/KafkaPrincipalNames.java records them).
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseKerberosNaming } from "./kerberos-names.ts";

interface Row {
  readonly rules: readonly string[];
  readonly names: readonly (string | null)[] | null;
}

const [first, ...lines] = readFileSync(new URL("testdata/kafka-principal-names.jsonl", import.meta.url), "utf8")
  .trimEnd()
  .split("\n");
const { principals } = JSON.parse(first!) as { readonly principals: readonly string[] };
const rows = lines.map((line) => JSON.parse(line) as Row);

/** With one of these rules, the node does not start. Kafka starts, and fails at the first login to which it applies. */
const refusedAtStart = [
  "RULE:[1:$2]",
  "RULE:[1:$3]",
  "RULE:[1:$]",
  "RULE:[2:$3]",
  "RULE:[0:$1]",
  "RULE:[1:$1](.*)s/l/$9/",
];

test.each(rows)("$rules", ({ names, rules }) => {
  const naming = parseKerberosNaming(rules, "EXAMPLE.COM");
  if (typeof naming !== "function") {
    expect(naming.problem).toContain(JSON.stringify(rules[0]));
    if (!refusedAtStart.includes(rules[0]!)) expect(names).toBeNull();
    return;
  }
  expect(principals.map(naming)).toEqual(names);
});

test("rules that Kafka takes are refused only where they are listed", () => {
  const refused = rows.filter(
    ({ names, rules }) => names !== null && typeof parseKerberosNaming(rules, "EXAMPLE.COM") !== "function",
  );
  expect(refused.map(({ rules }) => rules[0])).toEqual(refusedAtStart);
});
