// Finds passwords and keys in settings that are shown to people or logged: by a setting's name, and inside URLs.

/** The text that is shown in place of a secret. */
export const hiddenSecret = "******";

const secretWords =
  /pass(word|wd|phrase)|(^|[._-])pwd$|secret|jaas|user[._-]?info|credentials?$|token$|authorization|(access|api|private|account|keystore)[._-]?key$/i;

/** Whether a setting, an option or a URL's parameter with this name usually holds a secret. */
export const isSecretName = (name: string): boolean => secretWords.test(name);

/** Hides the passwords of the URLs in a text: that in `scheme://user:password@host`, and parameters with a secret's name. */
export function withoutUrlSecrets(text: string): string {
  return text
    .replace(/(:\/\/[^\s:/?#]*:)[^\s/?#]*@/g, `$1${hiddenSecret}@`)
    .replace(/([?&;])([\w.-]{1,100})=([^\s&;]*)/g, (whole, start: string, name: string) =>
      isSecretName(name) ? `${start}${name}=${hiddenSecret}` : whole,
    );
}

/** A setting's value as other people may see it. */
export const withoutSecret = (name: string, value: string): string =>
  isSecretName(name) ? hiddenSecret : withoutUrlSecrets(value);
