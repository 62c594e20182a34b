// Turns the variables of the image bitnami/kafka into those of apache/kafka, with its logins and key stores.
import { existsSync } from "node:fs";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { listenersWith } from "./image-listeners.ts";
import { readSecret } from "./image-secrets.ts";
import { exampleFileDefaults } from "./image-variables.ts";

type Environment = CliIo["environment"];
type Pairs = Map<string, string>;

export interface Login {
  readonly name: string;
  readonly password: string;
}

export interface BitnamiNode {
  /** The variables as apache/kafka takes them, without those that only Bitnami has. */
  readonly environment: Environment;
  /** Adds the settings for logins and TLS, and returns the users. */
  secure(settings: Pairs, warn: (text: string) => void): Login[];
}

const settingPrefix = "KAFKA_CFG_";
/** Bitnami's variables that name no setting of Kafka. */
const ownVariable =
  /^KAFKA_(ENABLE_KRAFT|(KRAFT_)?CLUSTER_ID|CLIENT_(USERS|PASSWORDS|LISTENER_NAME)|(INTER_BROKER|CONTROLLER)_(USER|PASSWORD)|CERTIFICATE_PASSWORD|TLS_(TYPE|(INTER_BROKER_|CONTROLLER_|CLIENT_)AUTH|TRUSTSTORE_FILE))(_FILE)?$/;
const certificateFolders = ["/bitnami/kafka/config/certs", "/opt/bitnami/kafka/config/certs"];
/** The clients of a file that names no users log in as `user` with this password, which Bitnami's manual gives. */
export const defaultPassword = "bitnami";
const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
const scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";

/** Null unless a variable shows that the file was written for Bitnami's image. */
export function bitnamiNodeIn(given: Environment, folders = certificateFolders): BitnamiNode | null {
  const names = Object.keys(given);
  if (!names.some((name) => name.startsWith(settingPrefix) || ownVariable.test(name))) return null;
  const own = (name: string): string | undefined => {
    const file = given[`${name}_FILE`];
    return file ? readSecret(`${name}_FILE`, file).replace(/[\r\n]+$/, "") : given[name] || undefined;
  };
  const others = names.filter((name) => !name.startsWith(settingPrefix) && !ownVariable.test(name));
  const settings = names.filter((name) => name.startsWith(settingPrefix));
  const environment = {
    ...exampleFileDefaults,
    ...Object.fromEntries(others.map((name) => [name, given[name]])),
    ...Object.fromEntries(settings.map((name) => [name.replace(settingPrefix, "KAFKA_"), given[name]])),
    CLUSTER_ID: own("KAFKA_KRAFT_CLUSTER_ID") ?? own("KAFKA_CLUSTER_ID") ?? given.CLUSTER_ID,
  };
  const overridden = others.filter((name) => {
    const ofBitnami = given[name.replace(/^KAFKA_/, settingPrefix)];
    return ofBitnami !== undefined && ofBitnami !== given[name];
  });
  return {
    environment,
    secure(pairs, warn) {
      addKeyStores(pairs, own, folders);
      for (const name of overridden) warn(`${name} has no effect, because its variable with KAFKA_CFG_ is set too`);
      const logins = addLogins(pairs, own);
      if (own("KAFKA_CLIENT_PASSWORDS") && listenersWith(pairs, /^SASL_/).length === 0)
        warn("no listener has SASL, so nobody needs the logins of KAFKA_CLIENT_PASSWORDS, and everybody may connect");
      return logins;
    },
  };
}

type OwnVariable = (name: string) => string | undefined;

/** Bitnami separates the names in a list by commas, semicolons or spaces. */
const wordsOf = (list = ""): string[] => list.split(/[\s,;]+/).filter((entry) => entry !== "");
const refusal = (problem: string, nextStep: string): CliFailure => new CliFailure(problem, nextStep, exitCode.usage);

function setDefault(pairs: Pairs, name: string, value: string | undefined): void {
  if (value !== undefined && !pairs.has(name)) pairs.set(name, value);
}

function clientLogins(own: OwnVariable): Login[] {
  const names = wordsOf(own("KAFKA_CLIENT_USERS") ?? "user");
  const passwords = wordsOf(own("KAFKA_CLIENT_PASSWORDS") ?? (own("KAFKA_CLIENT_USERS") ? "" : defaultPassword));
  if (passwords.length === names.length) return names.map((name, at) => ({ name, password: passwords[at] ?? "" }));
  throw refusal(
    `KAFKA_CLIENT_USERS has ${names.length} names, and KAFKA_CLIENT_PASSWORDS has ${passwords.length} passwords`,
    "give each user a password",
  );
}

function addLogins(pairs: Pairs, own: OwnVariable): Login[] {
  const hasOwnEntry = (listener: string): boolean =>
    [...pairs.keys()].some(
      (name) => name.startsWith(`listener.name.${listener}.`) && name.endsWith(".sasl.jaas.config"),
    );
  const listeners = listenersWith(pairs, /^SASL_/).filter((listener) => !hasOwnEntry(listener));
  if (listeners.length === 0) return [];
  const clients = clientLogins(own);
  // Nodes without a password of their own log in as the first client, which all of them know.
  const loginOf = (prefix: string, defaultName: string): Login[] => {
    const password = own(`${prefix}_PASSWORD`);
    return password === undefined ? clients.slice(0, 1) : [{ name: own(`${prefix}_USER`) ?? defaultName, password }];
  };
  const ofBrokers = loginOf("KAFKA_INTER_BROKER", "user");
  const ofControllers = loginOf("KAFKA_CONTROLLER", "controller_user");
  const users = [...new Map([...ofBrokers, ...clients].map((login) => [login.name, login])).values()];
  if (users.some(({ name, password }) => name === ofBrokers[0]?.name && password !== ofBrokers[0].password))
    throw refusal(
      `the user ${ofBrokers[0]?.name} has one password in KAFKA_CLIENT_PASSWORDS, and another in KAFKA_INTER_BROKER_PASSWORD`,
      "give the brokers a name of their own with KAFKA_INTER_BROKER_USER",
    );
  setDefault(pairs, "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  for (const use of ["inter.broker", "controller"]) setDefault(pairs, `sasl.mechanism.${use}.protocol`, "PLAIN");
  const controllerListeners = wordsOf(pairs.get("controller.listener.names")?.toLowerCase());
  for (const listener of listeners) {
    const isOfControllers = controllerListeners.includes(listener);
    const self = (isOfControllers ? ofControllers : ofBrokers).map(
      ({ name, password }) => `username=${JSON.stringify(name)} password=${JSON.stringify(password)}`,
    );
    const accepted = (isOfControllers ? ofControllers : users).map(
      ({ name, password }) => `${JSON.stringify(`user_${name}`)}=${JSON.stringify(password)}`,
    );
    pairs.set(
      `listener.name.${listener}.plain.sasl.jaas.config`,
      `${plainModule} required ${[...self, ...accepted].join(" ")};`,
    );
    for (const mechanism of ["scram-sha-256", "scram-sha-512"])
      pairs.set(`listener.name.${listener}.${mechanism}.sasl.jaas.config`, `${scramModule} required ${self};`);
  }
  return users;
}

function addKeyStores(pairs: Pairs, own: OwnVariable, folders: readonly string[]): void {
  const listeners = listenersWith(pairs, /SSL$/);
  if (listeners.length === 0 || pairs.has("ssl.keystore.location")) return;
  const pathOf = (name: string): string => {
    const path = folders.map((folder) => `${folder}/${name}`).find((each) => existsSync(each));
    if (path !== undefined) return path;
    throw refusal(
      `the listener ${listeners[0]?.toUpperCase()} has TLS, but there is no file ${name}`,
      `mount it in ${folders.join(" or ")}`,
    );
  };
  const password = own("KAFKA_CERTIFICATE_PASSWORD");
  const isPem = own("KAFKA_TLS_TYPE")?.toUpperCase() === "PEM";
  const trusted = own("KAFKA_TLS_TRUSTSTORE_FILE") ?? pathOf(`kafka.truststore.${isPem ? "pem" : "jks"}`);
  setDefault(pairs, "ssl.truststore.location", trusted);
  setDefault(pairs, "ssl.key.password", password);
  if (isPem) {
    setDefault(pairs, "ssl.keystore.key", readSecret("KAFKA_TLS_TYPE", pathOf("kafka.keystore.key")));
    setDefault(pairs, "ssl.keystore.certificate.chain", readSecret("KAFKA_TLS_TYPE", pathOf("kafka.keystore.pem")));
    for (const store of ["keystore", "truststore"]) setDefault(pairs, `ssl.${store}.type`, "PEM");
  } else {
    setDefault(pairs, "ssl.keystore.location", pathOf("kafka.keystore.jks"));
    for (const store of ["keystore", "truststore"]) setDefault(pairs, `ssl.${store}.password`, password);
  }
  // Unlike Kafka, Bitnami's image demands client certificates unless it is told otherwise.
  const clientAuth = own("KAFKA_TLS_CLIENT_AUTH") ?? pairs.get("ssl.client.auth") ?? "required";
  const ofNodes = new Map([
    [pairs.get("inter.broker.listener.name")?.toLowerCase(), own("KAFKA_TLS_INTER_BROKER_AUTH")],
    [pairs.get("controller.listener.names")?.toLowerCase(), own("KAFKA_TLS_CONTROLLER_AUTH")],
  ]);
  for (const listener of listeners)
    setDefault(pairs, `listener.name.${listener}.ssl.client.auth`, ofNodes.get(listener) ?? clientAuth);
}
