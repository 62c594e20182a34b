// Gives the SASL listeners the logins that Bitnami's variables name. The user's own JAAS entries always stay in force.
import { parseJaas } from "@blumfeld/core/security";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import { controllerListenersOf, listenersWith } from "./image-listeners.ts";
import { type OwnVariable, setDefault } from "./image-variables.ts";

type Pairs = Map<string, string>;

export interface Login {
  readonly name: string;
  readonly password: string;
}

/** The clients of a file that names no users log in as `user` with this password, which Bitnami's manual gives. */
export const defaultPassword = "bitnami";
const defaultUser = "user";
const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";

/** Bitnami separates the names in a list by commas, semicolons or spaces. */
const wordsOf = (list = ""): string[] => list.split(/[\s,;]+/).filter((entry) => entry !== "");

function clientLogins(own: OwnVariable, mayUseDefault: boolean): Login[] {
  const users = own("KAFKA_CLIENT_USERS");
  const secrets = own("KAFKA_CLIENT_PASSWORDS");
  if (users === undefined && secrets === undefined)
    return mayUseDefault ? [{ name: defaultUser, password: defaultPassword }] : [];
  const names = wordsOf(users ?? defaultUser);
  const passwords = wordsOf(secrets);
  if (passwords.length === names.length) return names.map((name, at) => ({ name, password: passwords[at]! }));
  throw new CliFailure(
    `KAFKA_CLIENT_USERS has ${names.length} names, and KAFKA_CLIENT_PASSWORDS has ${passwords.length} passwords`,
    "give each user a password",
    exitCode.usage,
  );
}

/** The options of `sasl.jaas.config`, which is for all listeners, if it is an entry for this module. */
function commonOptions(pairs: Pairs, module: string): ReadonlyMap<string, string> | null {
  const entry = parseJaas(pairs.get("sasl.jaas.config") ?? "");
  return "problem" in entry || entry.loginModule !== module ? null : entry.options;
}

/** The SASL listeners whose logins the variables may give. */
export function listenersForLogins(pairs: Pairs, own: OwnVariable): string[] {
  // A listener's entry hides the common one, so it is written only for named clients, and only if it can repeat that.
  const isRepeatable = [plainModule, scramModule].some((module) => commonOptions(pairs, module) !== null);
  if (pairs.get("sasl.jaas.config") && !(isRepeatable && own("KAFKA_CLIENT_PASSWORDS"))) return [];
  const entries = [...pairs.keys()].filter((name) => name.endsWith(".sasl.jaas.config"));
  return listenersWith(pairs, /^SASL_/).filter(
    (listener) => !entries.some((name) => name.startsWith(`listener.name.${listener}.`)),
  );
}

function entryOf(pairs: Pairs, module: string, self: Login | undefined, accepted: readonly Login[]): string {
  const options = new Map([
    ...Object.entries(self === undefined ? {} : { username: self.name, password: self.password }),
    ...accepted.map(({ name, password }) => [`user_${name}`, password] as const),
    ...(commonOptions(pairs, module) ?? []),
  ]);
  const wordOf = (name: string): string => (/^[a-z]+$/.test(name) ? name : JSON.stringify(name));
  const words = [...options].map(([name, value]) => ` ${wordOf(name)}=${JSON.stringify(value)}`);
  return `${module} required${words.join("")};`;
}

function enableMechanisms(pairs: Pairs): void {
  // Kerberos is Kafka's default mechanism, so a file that uses it need not name it.
  if ([...pairs.values()].some((value) => value.includes("Krb5LoginModule"))) return;
  setDefault(pairs, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  for (const use of ["inter.broker", "controller"]) setDefault(pairs, `sasl.mechanism.${use}.protocol`, "PLAIN");
}

/** Returns the users of the brokers' listeners. If nobody is named, only `mayUseDefault` makes it change anything. */
export function addLogins(pairs: Pairs, own: OwnVariable, mayUseDefault: boolean): Login[] {
  const listeners = listenersForLogins(pairs, own);
  if (listeners.length === 0) return [];
  const clients = clientLogins(own, mayUseDefault);
  // Nodes without a password of their own log in as the first client, which all of them know.
  const loginOf = (prefix: string, defaultName: string): Login | undefined => {
    const password = own(`${prefix}_PASSWORD`);
    return password === undefined ? clients[0] : { name: own(`${prefix}_USER`) ?? defaultName, password };
  };
  const broker = loginOf("KAFKA_INTER_BROKER", defaultUser);
  const controller = loginOf("KAFKA_CONTROLLER", "controller_user");
  if (broker === undefined && controller === undefined) return [];
  const named = [broker ?? [], clients].flat();
  const users = [...new Map(named.map((login) => [login.name, login])).values()];
  if (users.some(({ name, password }) => name === broker?.name && password !== broker.password))
    throw new CliFailure(
      `the user ${broker?.name} has one password in KAFKA_CLIENT_PASSWORDS, and another in KAFKA_INTER_BROKER_PASSWORD`,
      "give the brokers a name of their own with KAFKA_INTER_BROKER_USER",
      exitCode.usage,
    );
  enableMechanisms(pairs);
  for (const listener of listeners) {
    const isOfControllers = controllerListenersOf(pairs).includes(listener);
    const self = isOfControllers ? controller : broker;
    const accepted = isOfControllers ? [controller ?? []].flat() : users;
    pairs.set(`listener.name.${listener}.plain.sasl.jaas.config`, entryOf(pairs, plainModule, self, accepted));
    for (const mechanism of ["scram-sha-256", "scram-sha-512"])
      pairs.set(`listener.name.${listener}.${mechanism}.sasl.jaas.config`, entryOf(pairs, scramModule, self, []));
  }
  return users;
}
