// Hides passwords in options that are shown to people. The table of a topic has the login with which this service reaches the cluster, and not everybody who
// asks for the table may know that.

const secret = /password|secret|jaas|user[.-]info|token$|keystore\.key$/i;

/** The text that is shown instead of a secret, as in Flink. */
const hidden = "******";

/** Whether the text of a statement sets an option with a secret. */
export const hasSecretOption = (text: string): boolean =>
  [...text.matchAll(/'([^'\n]*)' = '/g)].some(([, name]) => secret.test(name!));

export const withoutSecrets = (options: ReadonlyMap<string, string>): ReadonlyMap<string, string> =>
  new Map([...options].map(([name, value]) => [name, secret.test(name) ? hidden : value]));
