// Turns settings from text into typed values, or into the list of everything that is wrong. Checks each setting by itself; node-rules.ts and topic-rules.ts
// have the rules between settings.
import type { Definition, Definitions, ValueOf } from "./definition.ts";
import { isHarmless, optionRuleFor, optionRulesOf, withPresentNames } from "./other-options.ts";
import type { Pair } from "./properties-file.ts";
import { parseValue, type SettingValue } from "./value.ts";

/** A problem with one setting: its name and value, what is wrong (`complaint`), how to correct it (`nextStep`), and a message that says all of this. */
export interface SettingProblem {
  readonly name: string;
  /** The value as written; null if the setting has no value. Never a secret: a sensitive value is `[hidden]`. */
  readonly value: string | null;
  readonly complaint: string;
  readonly nextStep: string;
  readonly message: string;
}

export function problem(name: string, value: string | null, complaint: string, nextStep: string): SettingProblem {
  const subject = value === null ? name : `${name}=${value}`;
  return { name, value, complaint, nextStep, message: `${subject} ${complaint}; ${nextStep}` };
}

interface Given {
  readonly value: SettingValue;
  readonly text: string;
}

/** The values of a program's settings, with their types, by Kafka's names. Immutable. */
export class Settings<D extends Definitions> {
  readonly definitions: D;
  /** Settings without a definition, kept as written: plugins and listeners have settings with names of their own. */
  readonly unknown: ReadonlyMap<string, string>;
  readonly #given: ReadonlyMap<string, Given>;

  constructor(definitions: D, given: ReadonlyMap<string, Given>, unknown: ReadonlyMap<string, string>) {
    this.definitions = definitions;
    this.#given = given;
    this.unknown = unknown;
  }

  get<N extends keyof D & string>(name: N): ValueOf<D[N]> {
    const given = this.#given.get(name);
    return (given === undefined ? this.definitions[name]!.defaultValue : given.value) as ValueOf<D[N]>;
  }

  /** The value as DescribeConfigs shows it; null if the setting's value is null. Secrets are included: check `isSensitive` before showing it. */
  formatValue(name: keyof D & string): string | null {
    const given = this.#given.get(name);
    return given === undefined ? this.definitions[name]!.defaultText : given.text;
  }

  /** @deprecated The earlier name of `formatValue`, which Connect's plug-ins may call. */
  textOf(name: keyof D & string): string | null {
    return this.formatValue(name);
  }

  isGiven(name: string): boolean {
    return this.#given.has(name) || this.unknown.has(name);
  }

  /** The texts of all settings that are set, including those without a definition. */
  givenTexts(): Map<string, string> {
    const texts = new Map<string, string>();
    for (const [name, { text }] of this.#given) texts.set(name, text);
    for (const [name, text] of this.unknown) texts.set(name, text);
    return texts;
  }
}

export type ParseOutcome<D extends Definitions> =
  | { readonly ok: true; readonly settings: Settings<D>; readonly warnings: readonly SettingProblem[] }
  | { readonly ok: false; readonly problems: readonly SettingProblem[]; readonly warnings: readonly SettingProblem[] };

export type PairSource =
  Iterable<Pair> | ReadonlyMap<string, string> | Readonly<Record<string, string | number | boolean>>;

/**
 * Parses settings by their definitions. If a name occurs several times, the last value counts. A name without a definition is kept, with a warning. There is no
 * warning if the name's prefix shows that the setting belongs to a listener or a plugin. With `unknownNames: "refuse"`, every name without a definition is an
 * error, as for topics and groups, which have no plugin settings. Options that the table declares with `otherOptions` are renamed, refused
 * or kept without a warning.
 */
export function parseSettings<D extends Definitions>(
  definitions: D,
  source: PairSource,
  options: { readonly unknownNames?: "keep" | "refuse"; readonly resource?: "topic" | "group" } = {},
): ParseOutcome<D> {
  const given = new Map<string, Given>();
  const unknown = new Map<string, string>();
  const problems = new Map<string, SettingProblem>();
  const warnings = new Map<string, SettingProblem>();
  const rules = optionRulesOf(definitions);
  const config = rules.length === 0 ? null : withPresentNames(definitions, Object.fromEntries(pairsOf(source)));
  for (const [name, written] of pairsOf(config === null ? source : config)) {
    problems.delete(name);
    warnings.delete(name);
    const definition = definitionOf(definitions, name);
    if (definition === undefined) {
      unknown.set(name, written);
      if (optionRuleFor(rules, name) !== null) continue;
      const strange = unknownName(definitions, name, written);
      if (options.unknownNames === "refuse") problems.set(name, inKafkasWords(strange, options.resource));
      else if (!isPrefixed(name)) warnings.set(name, strange);
      continue;
    }
    const outcome = checkValue(name, definition, written);
    if ("message" in outcome) problems.set(name, outcome);
    else given.set(name, outcome);
  }
  for (const [name, definition] of Object.entries(definitions)) {
    if (!definition.required || given.has(name) || problems.has(name)) continue;
    problems.set(name, problem(name, null, "is required and has no default", `set ${name}`));
  }
  if (config !== null) for (const each of refusedOptions(definitions, config)) problems.set(each.name, each);
  const warned = [...warnings.values()];
  if (problems.size > 0) return { ok: false, problems: [...problems.values()], warnings: warned };
  return { ok: true, settings: new Settings(definitions, given, unknown), warnings: warned };
}

/** Finds the options that the table refuses. The messages omit the values, because some of them are secrets. */
export function refusedOptions(definitions: Definitions, config: Readonly<Record<string, string>>): SettingProblem[] {
  const rules = optionRulesOf(definitions);
  const other = (name: string): string => config[name]?.trim() ?? "";
  return Object.entries(config).flatMap(([name, value]) => {
    const rule = Object.hasOwn(definitions, name) ? null : optionRuleFor(rules, name);
    if (rule?.kind !== "refused" || isHarmless(rule.harmless, value, other)) return [];
    return [problem(name, null, "is not supported", rule.text)];
  });
}

/** Checks one value against its definition. */
export function checkValue(name: string, definition: Definition, written: string): Given | SettingProblem {
  const shown = definition.type === "PASSWORD" ? "[hidden]" : written.trim();
  const parsed = parseValue(definition.type, written);
  if (!parsed.ok) return problem(name, shown, parsed.complaint, parsed.nextStep);
  const complaint = Number.isNaN(parsed.value) ? null : (definition.valid?.check(parsed.value) ?? null);
  if (complaint !== null) return problem(name, shown, complaint.complaint, complaint.nextStep);
  if (definition.valid?.isDistinct !== true) return { value: parsed.value, text: parsed.text };
  const items = [...new Set(parsed.value as readonly string[])];
  return { value: items, text: items.join(",") };
}

/**
 * Returns the definition of a setting; undefined if there is none. Looks only at the object's own properties, because a client may ask for a setting called
 * `constructor`.
 */
export function definitionOf(definitions: Definitions, name: string): Definition | undefined {
  return Object.hasOwn(definitions, name) ? definitions[name] : undefined;
}

function* pairsOf(source: PairSource): Generator<[string, string]> {
  if (source instanceof Map) yield* source as ReadonlyMap<string, string>;
  else if (Symbol.iterator in source) for (const { name, value } of source as Iterable<Pair>) yield [name, value];
  else for (const [name, value] of Object.entries(source)) yield [name, String(value)];
}

/** Whether the name begins with a prefix whose settings are defined elsewhere, such as by a listener or a plugin. */
function isPrefixed(name: string): boolean {
  return /^(listener\.name|config\.providers|rlmm\.config|rsm\.config|confluent|internal)\./.test(name);
}

function unknownName(definitions: Definitions, name: string, written: string): SettingProblem {
  const near = nearestName(name, Object.keys(definitions));
  const nextStep = near === null ? "check its spelling or remove it" : `did you mean ${near}?`;
  return problem(name, looksSecret(name) ? "[hidden]" : written, "is not a known setting", nextStep);
}

/** Tests of Kafka's clients search the broker's message for these words. */
function inKafkasWords(unknown: SettingProblem, resource: string | undefined): SettingProblem {
  if (resource === undefined) return unknown;
  return { ...unknown, message: `Unknown ${resource} config name: ${unknown.name}; ${unknown.nextStep}` };
}

/** Whether a setting without a definition is a secret, judged by its name. */
export function looksSecret(name: string): boolean {
  return /pass|secret|jaas|key$/.test(name);
}

/** For a misspelt name: the candidate that needs the fewest edits to become `name`. Null if every candidate needs too many for the length of the name. */
export function nearestName(name: string, candidates: Iterable<string>): string | null {
  let best: string | null = null;
  let fewest = Math.min(6, Math.ceil(name.length / 4) + 1);
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - name.length) >= fewest) continue;
    const edits = editCount(name, candidate, fewest);
    if (edits < fewest) {
      fewest = edits;
      best = candidate;
    }
  }
  return best;
}

function editCount(left: string, right: string, bound: number): number {
  let previous = Array.from({ length: right.length + 1 }, (_, column) => column);
  for (let row = 1; row <= left.length; row++) {
    const current = [row];
    for (let column = 1; column <= right.length; column++) {
      const replaced = previous[column - 1]! + (left[row - 1] === right[column - 1] ? 0 : 1);
      current.push(Math.min(replaced, previous[column]! + 1, current[column - 1]! + 1));
    }
    if (Math.min(...current) >= bound) return bound;
    previous = current;
  }
  return previous[right.length]!;
}
