// No option is accepted and ignored. This test holds the options of the programs that ours replace against our code.
//
// To add a connector, transform, predicate, converter or service:
//
// 1. Write a file `NAME.options.txt` beside its source, anywhere under platform/. A heading in brackets names one or
//    more components; all options of the original follow, those of older versions too, separated by white space. A
//    component may stand in several headings. `#` begins a comment, which should name the original and its version.
//
//      # Apache Kafka 4.3; blacklist and whitelist are from 3.9.
//      [ReplaceField]
//      exclude include renames blacklist whitelist
//
//    A plug-in has its `name` without `$Key` or `$Value`, and a service has `service:NAME`, as in `service:registry`.
//    For a family of options, write one example, such as `producer.linger.ms`.
//
// 2. Make each option a setting, or declare it in the table of settings with `...otherOptions({ … })` from
//    core/settings/other-options.ts, as `renamed`, `refused`, `withoutEffect` or `readElsewhere`. Nothing else has to
//    be called. A refused option lists the original's default as a harmless value. A service's `olderNames` count as
//    renamed, its `partPrefixes` as read elsewhere, and a setting whose text begins
//    with "Accepted and without effect: " counts as without effect.
//
// An option that bears on encryption or on which data is sent may not be without effect: make it work, or refuse it.

import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import { builtInPlugins } from "@blumfeld/connect/plugins/index.ts";
import { sinkConnectorSettings, sourceConnectorSettings } from "@blumfeld/connect/settings/connector-settings.ts";
import { connectors } from "@blumfeld/connectors";
import {
  type Definition,
  type OptionRule,
  optionRuleFor,
  optionRulesOf,
  otherOptions,
  parseSettings,
} from "@blumfeld/core/settings";
import { httpSettings } from "@blumfeld/service";
import { describe, expect, test } from "vitest";
import { optionLists, weighty } from "./option-lists.ts";

type Table = Readonly<Record<string, Definition & { readonly text: string }>>;

/** Options that have such a word, but are about metrics, rate limits, preflight requests or a topic's settings. */
const notAboutData = /jmx|metric|^dos\.filter\.|^access\.control\.skip\.options$|^kafkastore\.topic\.skip\.validation$/;
const withoutEffect = /^Accepted and (without effect|ignored)\b[:.]? ?/;

const lists = new Map([...optionLists()].filter(([name]) => !/^(sql|streams):/.test(name)));

const tables = new Map<string, Table>([
  ["every-source", sourceConnectorSettings],
  ["every-sink", sinkConnectorSettings],
]);
for (const { name, settings } of [...connectors, ...builtInPlugins]) tables.set(name.replace(/\$.*/, ""), settings);
for (const row of serviceTable.filter(({ name }) => lists.has(`service:${name}`))) {
  const { olderNames = {}, partPrefixes = [], settings } = await row.load();
  const readElsewhere = Object.fromEntries(partPrefixes.map((prefix) => [`${prefix}*`, "a part of the service"]));
  const declared = otherOptions({ renamed: olderNames, readElsewhere });
  tables.set(`service:${row.name}`, { ...declared, ...httpSettings, ...settings });
}

test("each list belongs to a component", () => {
  expect([...lists.keys()].filter((name) => !tables.has(name))).toEqual([]);
});

test("each plug-in has a list", () => {
  expect([...tables.keys()].filter((name) => !lists.has(name))).toEqual([]);
});

describe.each([...lists].filter(([name]) => tables.has(name)))("%s", (component, options) => {
  const table = tables.get(component)!;
  const rules = optionRulesOf(table);
  const isSetting = (name: string): boolean => Object.hasOwn(table, name);
  const ofKind = (kind: OptionRule["kind"]): OptionRule[] =>
    rules.filter((rule) => rule.kind === kind && !isSetting(rule.name) && optionRuleFor(rules, rule.name) === rule);
  const problemsOf = (config: Record<string, string>, name: string): string[] => {
    const outcome = parseSettings(table, config);
    return outcome.ok ? [] : outcome.problems.filter((each) => each.name === name).map(({ message }) => message);
  };

  test("each option of the original works, is refused, or is declared to be without effect", () => {
    expect(options.filter((name) => !isSetting(name) && optionRuleFor(rules, name) === null)).toEqual([]);
  });

  test("an option without effect has a reason, and bears neither on encryption nor on which data is sent", () => {
    const idle = [
      ...Object.entries(table).flatMap(([name, { text }]) =>
        withoutEffect.test(text) ? [{ name, text: text.replace(withoutEffect, "") }] : [],
      ),
      ...[...rules.map(({ name }) => name), ...options].flatMap((name) => {
        const rule = isSetting(name) ? null : optionRuleFor(rules, name);
        return rule?.kind === "withoutEffect" ? [{ name, text: rule.text }] : [];
      }),
    ];
    expect(idle.filter(({ name }) => weighty.test(name) && !notAboutData.test(name))).toEqual([]);
    expect(idle.filter(({ text }) => text.trim() === "")).toEqual([]);
  });

  test("a refusal says what to write instead, shows no value, and spares the original's default", () => {
    for (const rule of ofKind("refused")) {
      if (rule.kind !== "refused") continue;
      const name = rule.name.replaceAll("*", "x");
      expect(rule.text, name).not.toBe("");
      for (const each of rule.harmless)
        if (typeof each === "string") expect(problemsOf({ [name]: each }, name)).toEqual([]);
      if (rule.harmless.every((each) => typeof each === "string"))
        expect(problemsOf({ [name]: "secret-value" }, name)).toEqual([`${name} is not supported; ${rule.text}`]);
    }
  });

  test("an older name leads to an option that works", () => {
    const works = (name: string): boolean => isSetting(name) || optionRuleFor(rules, name)?.kind === "readElsewhere";
    expect(ofKind("renamed").filter(({ text }) => !works(text))).toEqual([]);
  });
});
