// Looks up each setting that Debezium's connectors list. Blumfeld's connectors must support the setting, refuse it, or report that it has no effect, so that no
// user relies on it in vain.

import { sourceConnectorSettings } from "@blumfeld/connect/settings/connector-settings.ts";
import { optionRuleFor, optionRulesOf } from "@blumfeld/core/settings";
import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { expect, test } from "vitest";
import { unusedMysqlSettings } from "../../mysql-cdc/reader/other-options.ts";
import { mariadbSettings } from "../../mysql-cdc/reader/settings.ts";
import { postgresSettings, unusedPostgresSettings } from "../../postgres-cdc/base/settings.ts";
import { unusedSettings } from "./unused-settings.ts";

const file = "connect/plugin-settings.tsv";
/**
 * Settings that this test leaves out: those that matter only together with a refused setting, Debezium's internal ones, and patterns for names, which have
 * tests of their own.
 */
const besides = /custom\.name$|^openlineage\.|^notification\.|^internal\.|^column\.(mask|truncate)\./;

test.skipIf(missingGolden(file)).each([
  { plugin: "PostgresConnector", settings: postgresSettings, unused: unusedPostgresSettings },
  { plugin: "MariaDbConnector", settings: mariadbSettings, unused: unusedMysqlSettings },
])("every setting of Debezium's $plugin is known", ({ plugin, settings, unused }) => {
  const names = goldenLines(file)
    .map((line) => line.split("\t"))
    .filter((row) => row[1]?.endsWith(`.${plugin}`))
    .map((row) => row[2]!);
  expect(names.length).toBeGreaterThan(100);
  const isKnown = (name: string): boolean =>
    name in settings ||
    name in sourceConnectorSettings ||
    besides.test(name) ||
    unusedSettings({ [name]: "another value" }, unused)[name] !== undefined ||
    optionRuleFor(optionRulesOf(settings), name) !== null;
  expect(names.filter((name) => !isKnown(name))).toEqual([]);
});
