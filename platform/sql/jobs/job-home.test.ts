// Tests which addresses in a stored job change when its gateway's cluster and registry have moved.
import { expect, test } from "vitest";
import { inheritedScript, movedHome, withHome } from "./job-home.ts";

const before = { clusterId: "a", bootstrap: "127.0.0.1:1001,127.0.0.1:1002", registry: "http://127.0.0.1:1003" };
const after = { clusterId: "a", bootstrap: "127.0.0.1:2001", registry: "http://127.0.0.1:2003" };

const table = (option: string, value: string): string =>
  `CREATE TABLE t (\n  a INT\n)\nWITH (\n  '${option}' = '${value}'\n)\n`;
const moved = (script: string, now = after): unknown => JSON.parse(movedHome(script, now)).statements;
const scriptOf = (option: string, value: string): string => JSON.stringify({ statements: [table(option, value)] });

test.each([
  ["properties.bootstrap.servers", before.bootstrap, after.bootstrap],
  ["properties.bootstrap.servers", "localhost:1002", after.bootstrap],
  ["properties.bootstrap.servers", "127.0.0.1:10011", "127.0.0.1:10011"],
  ["avro-confluent.url", before.registry, after.registry],
  ["value.debezium-avro-confluent.schema-registry.url", "http://localhost:1003/", after.registry],
  ["avro-confluent.url", "http://other:1003", "http://other:1003"],
  ["url", before.registry, before.registry],
])("'%s' = '%s' becomes '%s'", (option, value, expected) => {
  expect(moved(withHome(scriptOf(option, value), before))).toEqual([table(option, expected)]);
});

test("a job stays with its addresses if the gateway has another cluster now, or if it has noted no home", () => {
  const script = scriptOf("properties.bootstrap.servers", before.bootstrap);
  const same = [table("properties.bootstrap.servers", before.bootstrap)];
  expect(moved(withHome(script, before), { ...after, clusterId: "b" })).toEqual(same);
  expect(moved(script)).toEqual(same);
});

test.each([
  [
    "/*+ OPTIONS('properties.bootstrap.servers'='inner:1') */",
    "/*+ OPTIONS('properties.bootstrap.servers'='127.0.0.1:2001') */",
  ],
  ["WITH ('uri' = 'http://old')", "WITH ('uri' = 'http://new')"],
  ["WHERE uri = 'http://old'", "WHERE uri = 'http://old'"],
])("in a copy of the cluster, %s becomes %s", (text, expected) => {
  const script = withHome(JSON.stringify({ statements: [text] }), {
    ...before,
    advertised: "inner:1",
    catalog: "http://old",
  });
  const now = { ...after, clusterId: "b", catalog: "http://new" };
  expect(JSON.parse(inheritedScript(script, now))).toEqual({ statements: [expected], home: now });
});
