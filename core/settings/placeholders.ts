// Finds placeholders in the values of settings (KIP-297, KIP-421) and replaces them: `${provider:path:key}`, or `${provider:key}` if the provider has no paths.
// The caller gets the values from the provider.

export interface Placeholder {
  /** The provider's name in `config.providers`. */
  readonly provider: string;
  /** The path between the provider's name and the key; empty if the placeholder has no path. */
  readonly path: string;
  readonly key: string;
  /** The whole placeholder as written. */
  readonly text: string;
}

/** The colon of a Windows drive, as in `C:\keys` or `\\?\C:\keys`, does not end the path. */
const expression = /\$\{([^}]*?):(?:((?:(?:\\\\\?\\)?[A-Za-z]:[\\/])?[^}]*?):)?([^}]*?)\}/g;

/**
 * Replaces each placeholder by the result of `lookUp`; if that is null, the placeholder stays as it is. The results are not searched for further placeholders.
 */
export function replacePlaceholders(
  value: string,
  lookUp: (placeholder: Placeholder, at: number) => string | null,
): string {
  return value.replace(
    expression,
    (text: string, provider: string, path: string | undefined, key: string, at: number) =>
      lookUp({ provider, path: path ?? "", key, text }, at) ?? text,
  );
}
