// Compares the checks of connector configurations with those of Java's Connect worker: both must describe each setting in the same way, and find the same
// mistakes.

import type { Config } from "@blumfeld/connect/api/connector.ts";
import { builtInPlugins, PluginTable } from "@blumfeld/connect/plugins/index.ts";
import type { ConfigValidation, SettingFacts } from "@blumfeld/connect/service/parts.ts";
import { pluginLibrary } from "@blumfeld/connect/validation/plugin-library.ts";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { connectors } from "../index.ts";

interface Line {
  readonly n: number;
  readonly note?: string;
  readonly path: string;
  readonly request?: Readonly<Record<string, unknown>> | string;
  readonly status: number;
  readonly onlyWithErrors?: boolean;
  readonly response: ConfigValidation | readonly SettingFacts[];
}

const recording = "connect/rest.jsonl";
const json = "org.apache.kafka.connect.json.JsonConverter";
const library = pluginLibrary(new PluginTable([...connectors, ...builtInPlugins]), {
  "key.converter": json,
  "value.converter": json,
});
const lines = goldenObjects<Line>(recording).filter(
  ({ path, response, status }) => path.startsWith("/connector-plugins/") && status === 200 && response !== null,
);

/** Settings that are not compared, because each worker describes them in its own way: versions of plug-ins, and overrides of the Kafka clients' settings. */
const isOwn = (name: string): boolean => /plugin\.version$/.test(name) || /\.override\./.test(name);

/** A setting without its documentation, which is not compared, because this project writes its own texts. */
function facts({ documentation: _, ...rest }: SettingFacts): object {
  return rest;
}

const byName = (left: SettingFacts, right: SettingFacts): number => (left.name < right.name ? -1 : 1);
const isKafkas = ({ name }: SettingFacts): boolean => !isOwn(name) && !name.startsWith("blumfeld.");

describe.skipIf(missingGolden(recording))("Java's worker", () => {
  test.each(lines.filter(({ path }) => path.endsWith("/config")))(
    "request $n describes $path",
    ({ path, response }) => {
      const settings = library.settingsOf(decodeURIComponent(path.split("/")[2]!))!;
      expect(settings.filter(isKafkas).sort(byName).map(facts)).toEqual(
        (response as SettingFacts[]).filter(isKafkas).sort(byName).map(facts),
      );
    },
  );

  test.each(lines.filter(({ path }) => path.endsWith("/validate")))("request $n: $note", async (line) => {
    const { onlyWithErrors, request, response } = line;
    const entries = Object.entries(request as object).filter(([, value]) => value !== null);
    const config: Config = Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
    const found = await library.validate(config);
    const expected = response as ConfigValidation;
    expect(found.groups.filter((group) => group !== "Restarts")).toEqual(expected.groups);
    const wrong = (validation: ConfigValidation): readonly string[] =>
      validation.configs.flatMap(({ value }) => (value.errors.length > 0 ? [value.name] : [])).sort();
    expect(wrong(found)).toEqual(expect.arrayContaining([...wrong(expected)]));
    if (wrong(expected).length === 0) expect(wrong(found)).toEqual([]);
    if (onlyWithErrors === true) return;
    const shown = ({ configs }: ConfigValidation): object[] =>
      configs
        .filter(({ definition }) => isKafkas(definition))
        .sort((left, right) => byName(left.definition, right.definition))
        .map(({ definition, value }) => ({ ...facts(definition), value: value.value }));
    expect(shown(found)).toEqual(shown(expected));
  });
});
