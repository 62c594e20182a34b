// Hides the passwords in options and statements that are shown to people, or logged.
import { hiddenSecret, isSecretName, withoutSecret, withoutUrlSecrets } from "@blumfeld/core/base";

/** `'name' = 'value'`, as in WITH and in the hint OPTIONS, whose names need no quotes. */
const option = /(?<![\w.-])([\w.-]+)(['`]?\s*=\s*)'(?:[^']|'')*'/g;
/** The passwords inside a value: those of a URL, and those of a JAAS configuration. */
const innerSecret = /:\/\/[^\s:/?#]*:([^\s/?#]+)@|(?:password|secret)\s*=\s*(?:"([^"]+)"|([^\s&;]+))/gi;

export const withoutSecrets = (options: ReadonlyMap<string, string>): ReadonlyMap<string, string> =>
  new Map([...options].map(([name, value]) => [name, withoutSecret(name, value)]));

export const withoutStatementSecrets = (text: string): string =>
  text
    .replace(option, (whole, name: string, equals: string) =>
      isSecretName(name) ? `${name}${equals}'${hiddenSecret}'` : whole,
    )
    .split("'")
    .map(withoutUrlSecrets)
    .join("'");

/** Whether the text of a statement sets an option with a secret. */
export const hasSecretOption = (text: string): boolean => withoutStatementSecrets(text) !== text;

/** The secrets among these options, so that they can be found in the messages of drivers and servers. */
export const secretsIn = (options: ReadonlyMap<string, string>): string[] =>
  [...options].flatMap(([name, value]) => [
    ...(isSecretName(name) ? [value] : []),
    ...[...value.matchAll(innerSecret)].map(([, ofUrl, quoted, bare]) => ofUrl ?? quoted ?? bare!),
  ]);
