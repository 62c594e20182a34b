// Options of the original program that are not settings here. A table of settings declares them with
// `...otherOptions({ … })`, and `parseSettings` applies the declaration, so that no option is accepted and ignored.
// The declaration is stored under a symbol: it survives a spread, and descriptions of the table do not list it.
import type { Definitions } from "./definition.ts";

/**
 * A value with which a refused option is accepted after all, usually the original's default. A string is compared
 * without regard to case and also matches the end of a class name. A function gets the value, and a way to look up
 * other options, which gives "" for one that is not set. An empty value is always accepted.
 */
export type HarmlessValue = string | ((value: string, other: (name: string) => string) => boolean);

/** For each refused option: what to write instead, and its harmless values. */
export type RefusedOptions = Readonly<Record<string, readonly [instead: string, ...harmless: HarmlessValue[]]>>;

/**
 * Except in `renamed`, a name may contain `*` for any text. A setting of the table goes before all of these, an exact
 * name before a pattern, and a longer pattern before a shorter one.
 */
export interface OtherOptions {
  /** The present name for each older name. The older name works; if both have a value, the present name wins. */
  readonly renamed?: Readonly<Record<string, string>>;
  readonly refused?: RefusedOptions;
  /** Why each option has no effect here. Never one that bears on encryption or on which data is sent. */
  readonly withoutEffect?: Readonly<Record<string, string>>;
  /** Options that work although they are not in the table, such as `producer.*`, each with the code that reads it. */
  readonly readElsewhere?: Readonly<Record<string, string>>;
}

export type OptionRule =
  | { readonly kind: "renamed" | "withoutEffect" | "readElsewhere"; readonly name: string; readonly text: string }
  | {
      readonly kind: "refused";
      readonly name: string;
      readonly text: string;
      readonly harmless: readonly HarmlessValue[];
    };

/**
 * Declares options in a table of settings. A table may contain any number of declarations.
 *
 * @example
 * define({
 *   exclude: list([], medium),
 *   ...otherOptions({
 *     renamed: { blacklist: "exclude" },
 *     refused: { "csfle.enabled": ["decrypt the fields before they get here", "false"] },
 *     withoutEffect: { "schema.cache.size": "schemas are kept as long as they are used" },
 *   }),
 * });
 */
export function otherOptions(options: OtherOptions): Record<never, never> {
  const rules: OptionRule[] = [];
  for (const kind of ["renamed", "withoutEffect", "readElsewhere"] as const)
    for (const [name, text] of Object.entries(options[kind] ?? {})) rules.push({ kind, name, text });
  for (const [name, [text, ...harmless]] of Object.entries(options.refused ?? {}))
    rules.push({ kind: "refused", name, text, harmless });
  return { [Symbol("other options")]: rules };
}

/** Everything that the table declares with `otherOptions`. */
export function optionRulesOf(definitions: Definitions): readonly OptionRule[] {
  const declarations = definitions as unknown as Readonly<Record<symbol, readonly OptionRule[]>>;
  return Object.getOwnPropertySymbols(definitions).flatMap((key) => declarations[key]!);
}

/** The rule that applies to an option. Of two rules with the same name, the later one applies. */
export function optionRuleFor(rules: readonly OptionRule[], name: string): OptionRule | null {
  let best: OptionRule | null = null;
  for (const rule of rules.toReversed()) {
    if (rule.name === name) return rule;
    if (matches(rule.name, name) && rule.name.length > (best?.name.length ?? 0)) best = rule;
  }
  return best;
}

function matches(pattern: string, name: string): boolean {
  const [first, ...rest] = pattern.split("*");
  const last = rest.pop();
  if (last === undefined || !name.startsWith(first!)) return false;
  let from = first!.length;
  for (const part of rest) {
    const at = name.indexOf(part, from);
    if (at < 0) return false;
    from = at + part.length;
  }
  return name.length - last.length >= from && name.endsWith(last);
}

/** Whether a refused option is accepted with this value. */
export function isHarmless(
  harmless: readonly HarmlessValue[],
  written: string,
  other: (name: string) => string,
): boolean {
  const value = written.trim();
  const lower = `.${value.toLowerCase()}`;
  const isDefault = (each: string): boolean =>
    lower === `.${each.toLowerCase()}` || (/^[a-z]/i.test(each) && lower.endsWith(`.${each.toLowerCase()}`));
  return value === "" || harmless.some((each) => (typeof each === "string" ? isDefault(each) : each(value, other)));
}

/** Returns the configuration with the value of each older name also under its present name. */
export function withPresentNames(
  definitions: Definitions,
  config: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  let present = config;
  for (const { kind, name, text } of optionRulesOf(definitions))
    if (kind === "renamed" && config[name]?.trim() && !present[text]?.trim())
      present = { ...present, [text]: config[name] };
  return present;
}
