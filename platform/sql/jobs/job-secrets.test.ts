import type { Logger } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import { withoutStatementSecrets } from "../catalog/secret-options.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import { JobSecrets } from "./job-secrets.ts";

test.each([
  ["t /*+ OPTIONS('password'='it''s', 'topic' = 'a') */", "t /*+ OPTIONS('password'='******', 'topic' = 'a') */"],
  ["-- it's\nOPTIONS(password = 'p')", "-- it's\nOPTIONS(password = '******')"],
  ["('url'='jdbc:mysql://u:p@h/d?password=p','a'='b')", "('url'='jdbc:mysql://u:******@h/d?password=******','a'='b')"],
])("a statement is shown without its secrets: %s", (text, shown) => {
  expect(withoutStatementSecrets(text)).toBe(shown);
});

test("a job logs no password of its tables, even if a server's error quotes it", () => {
  const secrets = new JobSecrets();
  const options = new Map([
    ["password", "first"],
    ["url", "jdbc:mysql://shop:second@db/shop"],
    ["properties.sasl.jaas.config", 'Module required username="shop" password="third";'],
  ]);
  secrets.note({ table: { options } } as unknown as ConnectedTable);
  const lines: unknown[] = [];
  const logger: Logger = { ...silentLogger, warn: (fields, message) => void lines.push(fields, message) };
  secrets.before(logger).warn({ error: "shop: first", err: new Error("a", { cause: new Error("second") }) }, "third");
  expect(lines).toMatchObject([{ error: "shop: ******", err: { cause: { message: "******" } } }, "******"]);
});
