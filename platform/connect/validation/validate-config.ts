// Checks the whole configuration of a connector: its own settings, those that every connector has, and those of its converters, transforms and predicates. All
// problems are reported together. Nothing is started, and no other system is asked, except by a connector's own `validate`.
import { commaList, withoutUrlSecrets } from "@blumfeld/core/base";
import { javaRegExp } from "@blumfeld/core/java";
import {
  className,
  high,
  low,
  parseSettings,
  required,
  SettingsRefused,
  string,
  withPresentNames,
} from "@blumfeld/core/model/settings";
import type { Config } from "../api/connector.ts";
import type { RecordPart } from "../api/conversion.ts";
import { definePluginSettings, pluginSetting } from "../api/settings.ts";
import { createPlugin, readConverterSettings, readPluginSettings } from "../plugins/plugin-settings.ts";
import type { Connector, PluginRole, PluginTable } from "../plugins/plugin-table.ts";
import { withWorkerRegistry } from "../registry/worker-registry.ts";
import type { ConfigValidation } from "../service/parts.ts";
import { AllowedPlaces } from "../settings/allowed-places.ts";
import { sinkConnectorSettings, sourceConnectorSettings } from "../settings/connector-settings.ts";
import { ConfigCheck } from "./config-check.ts";
import { checkDelivery } from "./delivery-rules.ts";
import { Placeholders } from "./placeholders.ts";

const noLookUp = { asksNames: false };
const parts: readonly RecordPart[] = ["key", "value", "header"];
const defaultHeaderConverter = "org.apache.kafka.connect.storage.SimpleHeaderConverter";

/**
 * Checks the whole configuration of a connector. `worker` is the worker's configuration: its converters are the defaults. Throws an UnknownPluginError if there
 * is no such connector.
 */
export async function validateConfig(
  table: PluginTable,
  worker: Config,
  written: Config,
  secrets?: ReadonlyMap<string, string>,
): Promise<ConfigValidation> {
  const wanted = written["connector.class"] ?? "";
  const connector = table.get("connector", wanted);
  const placeholders = new Placeholders(withPresentNames(connector.settings, written), worker, secrets);
  const { config } = placeholders;
  const check = new ConfigCheck(config);
  const converterNames = parts.map((part) => [`${part}.converter`, namesOf(table, converterRole(part))] as const);
  check.add(connector.kind === "source" ? sourceConnectorSettings : sinkConnectorSettings, {
    firstPlace: 1,
    recommended: { ...Object.fromEntries(converterNames), "connector.plugin.version": [connector.version] },
    defaults: {
      "key.converter": worker["key.converter"],
      "value.converter": worker["value.converter"],
      "header.converter": worker["header.converter"] ?? defaultHeaderConverter,
    },
  });
  if (connector.kind === "sink") checkTopics(check);
  checkDelivery(check, worker, connector);
  check.add(connector.settings);
  for (const { message, name } of await new AllowedPlaces(worker).problems(connector.settings, config, noLookUp))
    check.complain(name, message);
  checkSteps(check, table, "predicates");
  checkSteps(check, table, "transforms");
  for (const part of parts) checkConverter(check, table, worker, part);
  await checkByConnector(check, connector);
  return placeholders.restoredIn(check.result(wanted));
}

const converterRole = (part: RecordPart): PluginRole => (part === "header" ? "header_converter" : "converter");

function namesOf(table: PluginTable, role: PluginRole): readonly string[] {
  return table.list({ connectorsOnly: false }).flatMap((facts) => (facts.type === role ? [facts.class] : []));
}

/**
 * Lets the connector look for settings that do not fit together. Settings whose own value is wrong count as not set, and what the connector says about them is
 * left out. Does nothing if a required setting is wrong or missing.
 */
async function checkByConnector(check: ConfigCheck, connector: Connector): Promise<void> {
  if (connector.validate === undefined) return;
  const { settings } = connector;
  const all = parseSettings(settings, new Map(Object.entries(check.config)));
  const wrong = new Set(all.ok ? [] : all.problems.map(({ name }) => name));
  const config = Object.fromEntries(Object.entries(check.config).filter(([name]) => !wrong.has(name)));
  const outcome = all.ok ? all : parseSettings(settings, new Map(Object.entries(config)));
  if (!outcome.ok) return;
  for (const { message, name } of await connector.validate(outcome.settings, config))
    if (![...wrong].some((one) => name === one || message.includes(one))) check.complain(name, message);
}

function checkTopics(check: ConfigCheck): void {
  const topics = commaList(check.config.topics);
  const pattern = check.config["topics.regex"]?.trim() ?? "";
  const both = (message: string): void => {
    check.complain("topics", message);
    check.complain("topics.regex", message);
  };
  if (topics.length > 0 && pattern !== "") both("topics and topics.regex are both set; remove one of them");
  if (topics.length === 0 && pattern === "") both("neither topics nor topics.regex is set; set one of them");
  let regex: RegExp | null = null;
  try {
    regex = pattern === "" ? null : javaRegExp(pattern, { isWhole: true });
  } catch (error) {
    check.complain("topics.regex", `topics.regex=${pattern} cannot be used: ${(error as Error).message}`);
  }
  const deadLetters = check.config["errors.deadletterqueue.topic.name"]?.trim() ?? "";
  if (deadLetters === "") return;
  const nextStep = "dead letters would be read again; name another topic in errors.deadletterqueue.topic.name";
  if (topics.includes(deadLetters)) check.complain("topics", `topics contains ${deadLetters}: ${nextStep}`);
  if (regex?.test(deadLetters)) check.complain("topics.regex", `topics.regex matches ${deadLetters}: ${nextStep}`);
}

const stepKinds = {
  transforms: { role: "transformation", group: "Transforms", title: "Transformation" },
  predicates: { role: "predicate", group: "Predicates", title: "Predicate" },
} as const;

/** Checks the settings of each transform or predicate that the configuration lists. */
function checkSteps(check: ConfigCheck, table: PluginTable, list: keyof typeof stepKinds): void {
  const { group, role, title } = stepKinds[list];
  const { config } = check;
  const names = commaList(config[list]);
  if (new Set(names).size < names.length)
    check.complain(list, `${list}=${config[list]} has a name twice; use each name once`);
  for (const name of new Set(names)) {
    const prefix = `${list}.${name}.`;
    const type = config[`${prefix}type`]?.trim();
    const plugin = type === undefined ? null : table.find(role, type);
    const own = definePluginSettings({
      type: pluginSetting(className(required, high), `The class of the ${role}.`, {
        displayName: `${title} type for ${name}`,
        width: "LONG",
      }),
      "plugin.version": pluginSetting(
        string(null, low),
        "Accepted and ignored: this worker has one version of each plug-in.",
        {
          displayName: `${title} version for ${name}`,
        },
      ),
    });
    const display = { prefix, group: `${group}: ${name}`, recommended: { type: namesOf(table, role) } };
    const isValid = check.add({ ...own, ...plugin?.settings }, display);
    if (type !== undefined && type !== "" && plugin === null)
      check.complain(`${prefix}type`, table.complaint(role, type), { isValueShown: false });
    if (list === "transforms") checkPredicateOf(check, prefix);
    if (plugin === null || !isValid) continue;
    tryToCreate(check, `${prefix}type`, () =>
      createPlugin(prefix, () => plugin.create(readPluginSettings(plugin.settings, config, prefix))),
    );
  }
}

function checkPredicateOf(check: ConfigCheck, prefix: string): void {
  const { config } = check;
  const predicate = config[`${prefix}predicate`]?.trim();
  if (predicate === undefined || commaList(config.predicates).includes(predicate)) return;
  check.complain(
    `${prefix}predicate`,
    `${prefix}predicate=${predicate} is not one of the predicates; list it in predicates`,
  );
}

function checkConverter(check: ConfigCheck, table: PluginTable, worker: Config, part: RecordPart): void {
  const setting = `${part}.converter`;
  const name = check.config[setting]?.trim() ?? "";
  if (name === "") return;
  const plugin = table.find(part === "header" ? "header_converter" : "converter", name);
  if (plugin === null) {
    check.complain(setting, table.complaint(converterRole(part), name), { isValueShown: false });
    return;
  }
  const prefix = `${setting}.`;
  const defaults = { "schema.registry.url": withoutUrlSecrets(worker["schema.registry.url"] ?? "") || undefined };
  const isValid = check.add(plugin.settings, { prefix, given: { "converter.type": part }, defaults });
  if (!isValid) return;
  tryToCreate(check, setting, () => {
    const settings = readConverterSettings(
      plugin,
      withWorkerRegistry(plugin, check.config, prefix, worker),
      prefix,
      part,
    );
    createPlugin(prefix, () => plugin.create(settings, { part, config: {} })).close?.();
  });
}

/**
 * Tries to create the plug-in, because some errors show only then, such as settings that do not fit together. An error that belongs to no single setting is
 * reported for the setting `fallback`.
 */
function tryToCreate(check: ConfigCheck, fallback: string, create: () => unknown): void {
  try {
    create();
  } catch (error) {
    if (!(error instanceof SettingsRefused)) throw error;
    for (const { message, name, nextStep } of error.problems)
      check.complain(nextStep === "" ? fallback : name, message);
  }
}
