// sasl.kerberos.principal.to.local.rules: maps a Kerberos principal to a user name, as in Kafka. DEFAULT takes the first part of a principal in the
// node's own realm. RULE:[n:format](pattern)s/from/to/g/L applies to principals with n parts: in the format, $0 is the realm, and $1 and $2 are the
// parts. The pattern must match the whole formatted text, in which `from` is then replaced by `to`. The first matching rule applies.

import { javaPattern, javaReplacer, orPatternError, PatternError } from "../../java/index.ts";
import { firstName, inCase } from "../tls/principal-mapping.ts";

/** Returns the user name for a principal; null if no rule gives one: the login then fails. */
export type KerberosNaming = (principal: string) => string | null;

/**
 * One rule for Kerberos principals: gets the realm and the parts of a principal, and returns the user name. Null if the rule does not apply to the principal.
 */
type Rule = (parts: readonly string[]) => string | null;

const principalPattern = /^([^/@]*)(?:\/([^/@]*))?@([^/@]*)$/;
const rulePattern = /^RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?\/?([LU])?$/;

export function parseKerberosNaming(
  texts: readonly string[],
  defaultRealm: string,
): KerberosNaming | { readonly problem: string } {
  const rules: Rule[] = [];
  for (const text of texts) {
    const rule = text === "DEFAULT" ? inRealm(defaultRealm) : orPatternError(() => ruleFrom(text));
    if (rule instanceof PatternError) return { problem: `contains ${JSON.stringify(text)}: ${rule.message}` };
    if (typeof rule === "string") return { problem: `contains ${JSON.stringify(text)}, ${rule}` };
    rules.push(rule);
  }
  return (principal) => {
    const found = principalPattern.exec(principal);
    // A principal without a realm is already a user name.
    if (found === null) return principal.includes("@") ? null : principal;
    const [, first = "", second, realm = ""] = found;
    const parts = second === undefined ? [realm, first] : [realm, first, second];
    const name = firstName(rules, parts);
    // If a rule's result still contains a realm or a host, the login fails and no other rule is tried, as in Kafka.
    return name === null || /[/@]/.test(name) ? null : name;
  };
}

function inRealm(defaultRealm: string): Rule {
  return ([realm, first]) => (realm === defaultRealm ? first! : null);
}

/** Parses a single rule. Returns a string with the reason if the text is not a valid rule. */
function ruleFrom(text: string): Rule | string {
  const found = rulePattern.exec(text);
  if (found === null) return "which is not a rule";
  const [, count, format = "", match, from, to = "", all, letters] = found;
  const partCount = Number(count);
  for (const [, index = ""] of format.matchAll(/\$(\d*)/g))
    if (index === "" || Number(index) > partCount) return `but a name of ${partCount} parts has no $${index}`;
  const pattern = match === undefined ? null : javaPattern(match, { isWhole: true, isForRemoteInput: true });
  const replace = from === undefined ? null : javaReplacer(from, to, { isGlobal: all === "g", isForRemoteInput: true });
  return (parts) => {
    if (parts.length - 1 !== partCount) return null;
    const made = format.replace(/\$(\d+)/g, (_, index) => parts[Number(index)]!);
    return pattern?.test(made) === false ? null : inCase(replace?.(made) ?? made, letters);
  };
}
