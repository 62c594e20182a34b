// ssl.principal.mapping.rules (KIP-371): maps the name in a certificate to a user name. A rule is `RULE:pattern/replacement/`, followed by L or U for
// lower or upper case, or DEFAULT. The first rule that matches the whole name applies.
import {
  groupsOf,
  javaPattern,
  javaReplacer,
  MatchingTooSlow,
  orPatternError,
  PatternError,
} from "../../java/index.ts";

/** Returns the user name for the name in a certificate; null if no rule matches: the peer then has no user name. */
export type PrincipalMapping = (distinguishedName: string) => string | null;

const rulePattern = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,|$)/y;

export function parsePrincipalMapping(text: string): PrincipalMapping | { readonly problem: string } {
  const rules: PrincipalMapping[] = [];
  rulePattern.lastIndex = 0;
  while (rulePattern.lastIndex < text.length) {
    const from = rulePattern.lastIndex;
    const found = rulePattern.exec(text);
    if (found === null) return { problem: `contains ${JSON.stringify(text.slice(from))}, which is not a rule` };
    const [, isDefault, source = "", replacement = "", letters = ""] = found;
    const rule = isDefault ? (name: string) => name : orPatternError(() => ruleOf(source, replacement, letters));
    if (rule instanceof PatternError) return { problem: `contains the pattern ${source}: ${rule.message}` };
    rules.push(rule);
  }
  return (name) => firstName(rules, name);
}

/** The result of the first rule that applies. If a rule takes too long, the peer gets no name, not that of a later rule. */
export function firstName<Input>(rules: readonly ((input: Input) => string | null)[], input: Input): string | null {
  try {
    return rules.reduce<string | null>((name, rule) => name ?? rule(input), null);
  } catch (error) {
    if (error instanceof MatchingTooSlow) return null;
    throw error;
  }
}

function ruleOf(source: string, replacement: string, letters: string): PrincipalMapping {
  const whole = javaPattern(source, { isWhole: true, isForRemoteInput: true });
  // As in Kafka, a `$` that refers to no group stands for itself, and every match in the name is replaced.
  const groupCount = groupsOf(source).length - 1;
  const escaped = replacement.replace(/\\.|\$(?!\{)(\d?)/g, (found, digit?: string) =>
    digit === "" || Number(digit) > groupCount ? `\\${found}` : found,
  );
  const replace = javaReplacer(source, escaped, { isGlobal: true, isForRemoteInput: true });
  return (name) => (whole.test(name) ? inCase(replace(name), letters) : null);
}

/** Applies the `L` or `U` at the end of a rule. */
export const inCase = (name: string, letter?: string): string =>
  letter === "L" ? name.toLowerCase() : letter === "U" ? name.toUpperCase() : name;
