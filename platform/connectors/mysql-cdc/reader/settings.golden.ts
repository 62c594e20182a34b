// Compares the connector's settings with those of Debezium's MariaDB connector, which were recorded in a file.

import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { mariadbSettings, type mysqlSettings } from "./settings.ts";

const file = "connect/plugin-settings.tsv";

test.skipIf(missingGolden(file))("settings have Debezium's types, defaults and importance", () => {
  const own = mariadbSettings as Readonly<Record<string, (typeof mysqlSettings)[keyof typeof mysqlSettings]>>;
  const rows = goldenLines(file).map((line) => line.split("\t"));
  const recorded = rows.filter(([, plugin]) => plugin?.endsWith("MariaDbConnector"));
  const shared = recorded.filter(([, , name]) => own[name!] !== undefined);
  expect(shared.length).toBeGreaterThan(60);
  for (const [, , name, type, defaultText, importance] of shared) {
    const setting = own[name!]!;
    // `topic.prefix` is required here. Debezium declares it as optional, and fails only when the connector starts.
    const text = name === "topic.prefix" ? "(null)" : (setting.defaultText ?? "(null)");
    expect({ name, type: setting.type, text, importance: setting.importance }).toEqual({
      name,
      type,
      text: defaultText,
      importance,
    });
  }
});
