import { expect, test } from "vitest";
import { withoutSecret } from "./secrets.ts";

test.each([
  ["connection.password", "hunter2", "******"],
  ["aws.secret.access.key", "hunter2", "******"],
  ["value.converter.basic.auth.user.info", "a:hunter2", "******"],
  ["properties.sasl.jaas.config", 'x required password="hunter2";', "******"],
  [
    "connection.url",
    "jdbc:postgresql://db/shop?user=a&password=hunter2&ssl=true",
    "jdbc:postgresql://db/shop?user=a&password=******&ssl=true",
  ],
  ["url", "jdbc:sqlserver://db;user=a;PWD=hunter2", "jdbc:sqlserver://db;user=a;PWD=******"],
  ["hosts", "https://a:hunter@2@one:9200,https://b:hunter2@two/x", "https://a:******@one:9200,https://b:******@two/x"],
  ["url", "http://db:8080/a@b", "http://db:8080/a@b"],
  ["message.key.columns", "id", "id"],
  ["basic.auth.credentials.source", "USER_INFO", "USER_INFO"],
])("%s=%s is shown as %s", (name, value, shown) => {
  expect(withoutSecret(name, value)).toBe(shown);
});
