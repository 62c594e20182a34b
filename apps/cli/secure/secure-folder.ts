// The folder of `blum start --secure`, beside the data: a certificate authority, the broker's certificate, and the files with which clients log in as each
// user. Passwords are only in these files, which only their owner can read.

import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { type Acl, aclOperations, aclResourceTypes } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { formatProperties, parseProperties } from "@blumfeld/core/model/settings";
import { parseJaas, scramLoginModule, serviceResources } from "@blumfeld/core/security";
import { makePrivateFolder, renameFile, writePrivateFile } from "@blumfeld/host/disk";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { replaceSecretFile } from "@blumfeld/host/security";
import { protectingEntries } from "@blumfeld/operations/access/protection";
import { keysText, mergeKeys, parseKeys, readKeys } from "@blumfeld/service/key-file";
import type { KeyTexts, SavedState } from "@blumfeld/standby/inventory";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { FirstAccess, StartOptions } from "blumfeld";
import { keepRenewed } from "./certificate-renewal.ts";
import {
  createAuthority,
  createBrokerCertificate,
  crossCertificate,
  type PemPair,
  renewedAuthority,
} from "./certificates.ts";
import { adminName, appName, servedFilesMarker } from "./how-to-connect.ts";

const mechanism = "SCRAM-SHA-512";
const users = [adminName, appName] as const;
const secretsKeyName = "secrets.key";
const crossName = "ca-cross.pem";

export interface SecureFolder {
  readonly path: string;
  /** The settings that `--secure` adds to those of the node. */
  readonly properties: Readonly<Record<string, string>>;
  readonly firstAccess: FirstAccess;
  /** What backups and standbys read and add through the broker. */
  readonly keyFiles: NonNullable<StartOptions["keyFiles"]>;
  /** Writes the broker's address to the files for clients. */
  nameBootstrap(bootstrap: string): void;
  /** Renews the certificates in time, and settles as `stopped` does. */
  renewUntil(stopped: Promise<void>, logger: Logger): Promise<void>;
}

export interface SecureNode {
  readonly host: string;
  readonly port: number;
  readonly hasData: boolean;
  readonly servicesHost?: string | undefined;
  /** The state of the backup that is about to be restored. A new folder gets its authority, passwords and keys. */
  readonly restored?: SavedState | null | undefined;
}

/** Creates the folder or reads the existing one. Passwords and the authority's key stay; the certificates are renewed. */
export async function openSecureFolder(path: string, node: SecureNode, nowMs: number): Promise<SecureFolder> {
  const isNew = !existsSync(join(path, "ca.pem"));
  if (isNew && node.hasData)
    throw new CliFailure(
      `the data directory was created without --secure: ${path} does not exist`,
      "choose a new directory with --data, or configure listeners and users as in docs/run/security.md",
    );
  makePrivateFolder(path);
  // The folder is often inside a program's repository. `git add .` must not add keys and passwords.
  writeFileSync(join(path, ".gitignore"), "*\n");
  let bootstrap = `${node.host}:${node.port}`;
  const restored = node.restored?.files ?? {};
  if (isNew) await fillFolder(path, restored, bootstrap, nowMs);
  let authority = readAuthority(path);
  const hosts = hostsOf(node.host, node.servicesHost ?? "");
  const warnings: string[] = [];
  const issue = async (atMs: number): Promise<void> => {
    const renewed = await renewedAuthority(authority, atMs);
    if (renewed !== null) {
      writeFileSync(join(path, "ca.pem.new"), renewed.authority.certificate);
      renameFile(join(path, "ca.pem.new"), join(path, "ca.pem"));
      authority = renewed.authority;
      const end = new Date(renewed.formerEndMs).toISOString();
      warnings.push(`${join(path, "ca.pem")} is renewed. Replace its copies and restart its users before ${end}`);
    }
    const broker = await createBrokerCertificate(authority, hosts, atMs);
    // Running services read the file at any moment, and must not find half of it.
    writeSecret(path, "broker.pem.new", broker.privateKey + broker.certificate + (optionalText(path, crossName) ?? ""));
    renameFile(join(path, "broker.pem.new"), join(path, "broker.pem"));
  };
  await issue(nowMs);
  const passwords = new Map(users.map((name) => [name, readPassword(path, name)]));
  const nameBootstrap = (address: string): void => {
    bootstrap = address;
    for (const [name, password] of passwords) writeClientFiles(path, { name, password, bootstrap });
  };
  const merge = async (files: KeyTexts): Promise<void> => {
    const password = files["app.password"];
    if (password !== undefined) {
      writeClientFiles(path, { name: appName, password: plainPassword(password), bootstrap });
      passwords.set(appName, password);
    }
    mergeKeys(join(path, secretsKeyName), parseKeys(files[secretsKeyName] ?? ""));
    if (await crossSign(path, files)) await issue(systemClock.wallMs());
  };
  return {
    path,
    properties: {
      ...propertiesOf(path, node),
      "delegation.token.secret.key": tokenKeyIn(path),
      ...registryPropertiesOf(path, passwords.get(adminName)!),
    },
    firstAccess: firstAccessOf(passwords, restored),
    keyFiles: { read: () => keyTextsIn(path, passwords), merge },
    nameBootstrap,
    renewUntil: (stopped, logger) => {
      const stop = new AbortController();
      const warn = (): void => {
        for (const warning of warnings.splice(0)) logger.warn({}, warning);
      };
      warn();
      void keepRenewed((atMs) => issue(atMs).finally(warn), nowMs, {
        clock: systemClock,
        timers: systemTimers,
        logger,
        signal: stop.signal,
      });
      return stopped.finally(() => stop.abort());
    },
  };
}

/** The passwords are stored before the cluster is formatted with them, so that a failed start does not lose them. */
async function fillFolder(path: string, restored: KeyTexts, bootstrap: string, nowMs: number): Promise<void> {
  const former = authorityIn(restored);
  const authority = former ?? (await createAuthority(nowMs));
  for (const name of users)
    writeClientFiles(path, { name, password: restored[`${name}.password`] ?? newPassword(), bootstrap });
  writeSecret(path, "ca-key.pem", authority.privateKey);
  if (restored[crossName] !== undefined) writeSecret(path, crossName, restored[crossName]);
  mergeKeys(join(path, secretsKeyName), parseKeys(restored[secretsKeyName] ?? ""));
  if (former === null || servedFilesMarker in restored)
    writeFileSync(join(path, servedFilesMarker), "While this file exists, the catalog serves the files of the lake.\n");
  // Write ca.pem last: the folder counts as complete once this file exists.
  writeFileSync(join(path, "ca.pem"), authority.certificate);
}

/** A backup has the applications' user and its ACLs as they were last, which may be less than a new cluster gives. */
function firstAccessOf(passwords: ReadonlyMap<string, string>, restored: KeyTexts): FirstAccess {
  const all = [...passwords].map(([name, password]) => ({ name, mechanism, secret: { password } }) as const);
  if (restored["app.password"] !== passwords.get(appName)) return { users: all, rights: appRights() };
  return { users: all.filter(({ name }) => name === adminName), rights: [] };
}

const authorityIn = ({ "ca-key.pem": privateKey, "ca.pem": certificate }: KeyTexts): PemPair | null =>
  certificate === undefined || privateKey === undefined ? null : { certificate, privateKey };

const optionalText = (path: string, name: string): string | null =>
  existsSync(join(path, name)) ? readFileSync(join(path, name), "utf8") : null;

function keyTextsIn(path: string, passwords: ReadonlyMap<string, string>): Record<string, string> {
  const texts: Record<string, string> = { [secretsKeyName]: keysText(readKeys(join(path, secretsKeyName))) };
  for (const name of ["ca.pem", "ca-key.pem", crossName, servedFilesMarker]) {
    const text = optionalText(path, name);
    if (text !== null) texts[name] = text;
  }
  for (const [name, password] of passwords) texts[`${name}.password`] = password;
  return texts;
}

/** Lets another cluster's authority sign this one, and returns whether it has. Clients follow only one such path. */
async function crossSign(path: string, files: KeyTexts): Promise<boolean> {
  const signer = authorityIn(files);
  if (signer === null || existsSync(join(path, crossName))) return false;
  const signed = await crossCertificate(readAuthority(path).certificate, signer);
  if (signed !== null) replaceSecretFile(join(path, crossName), signed);
  return signed !== null;
}

/** The login files have the password without escapes. */
function plainPassword(password: string): string {
  if (/^[^"\\\r\n]+$/.test(password)) return password;
  throw new Error(`the password of ${appName} is empty, or has a quote, a backslash or a line break`);
}

/** The user for applications may use all topics, groups and transactional ids, except those of the services. */
export function appEntries(): Acl[] {
  const allowed = (["topic", "group", "transactional-id"] as const).map(
    (resourceType): Acl => ({
      resourceType,
      resourceName: "*",
      patternType: "literal",
      principal: `User:${appName}`,
      host: "*",
      operation: "all",
      permission: "allow",
    }),
  );
  return [...allowed, ...protectingEntries(allowed, allowed, serviceResources)];
}

function appRights(): NonNullable<FirstAccess["rights"]> {
  return appEntries().map((acl) => ({
    principal: acl.principal,
    resourceType: aclResourceTypes[acl.resourceType],
    resourceName: acl.resourceName,
    operation: aclOperations[acl.operation],
    isPrefix: acl.patternType === "prefixed",
    isDenied: acl.permission === "deny",
  }));
}

function propertiesOf(path: string, { host, port }: { readonly host: string; readonly port: number }) {
  const bracketed = host.includes(":") ? `[${host}]` : host;
  return {
    listeners: `SASL_SSL://${bracketed}:${port},CONTROLLER://127.0.0.1:0`,
    "listener.security.protocol.map": "SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "SASL_SSL",
    "sasl.enabled.mechanisms": mechanism,
    "sasl.mechanism.inter.broker.protocol": mechanism,
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": join(path, "broker.pem"),
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": `User:${adminName}`,
  };
}

/** How the broker logs in to a Schema Registry that is started beside it. */
const registryPropertiesOf = (path: string, password: string) => ({
  "confluent.basic.auth.user.info": `${adminName}:${password}`,
  "confluent.schema.registry.ssl.truststore.location": join(path, "ca.pem"),
});

/**
 * All names and addresses under which clients may reach the broker and its services from this machine or its network.
 */
function hostsOf(...hosts: readonly string[]): string[] {
  const named = hosts.filter((host) => !["", "0.0.0.0", "::"].includes(host));
  return [...new Set(["localhost", "127.0.0.1", "::1", hostname(), ...named])];
}

function readAuthority(path: string): PemPair {
  const read = (name: string): string => readFileSync(join(path, name), "utf8");
  return { certificate: read("ca.pem"), privateKey: read("ca-key.pem") };
}

function writeSecret(path: string, name: string, text: string): void {
  writePrivateFile(join(path, name), text);
}

/** The secret of delegation tokens, with which the services act for the owners of connectors and jobs. */
function tokenKeyIn(path: string): string {
  if (!existsSync(join(path, "token.key"))) writeSecret(path, "token.key", newPassword() + newPassword());
  return readFileSync(join(path, "token.key"), "utf8").trim();
}

function newPassword(): string {
  return randomBytes(18).toString("base64url");
}

function readPassword(path: string, name: string): string {
  const file = join(path, `${name}.properties`);
  const pairs = existsSync(file) ? parseProperties(readFileSync(file, "utf8")) : [];
  const jaas = parseJaas(pairs.find((pair) => pair.name === "sasl.jaas.config")?.value ?? "");
  const password = "problem" in jaas ? undefined : jaas.options.get("password");
  if (password !== undefined) return password;
  throw new CliFailure(
    `${file} no longer contains a password`,
    "restore the file, or start with a new directory with --data",
  );
}

function writeClientFiles(
  path: string,
  { bootstrap, name, password }: { readonly name: string; readonly password: string; readonly bootstrap: string },
): void {
  const java = {
    "bootstrap.servers": bootstrap,
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": mechanism,
    "sasl.jaas.config": `${scramLoginModule} required username="${name}" password="${password}";`,
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": join(path, "ca.pem"),
  };
  writeSecret(path, `${name}.properties`, formatProperties(Object.entries(java)));
  const librdkafka = {
    "bootstrap.servers": bootstrap,
    "security.protocol": "SASL_SSL",
    "sasl.mechanisms": mechanism,
    "sasl.username": name,
    "sasl.password": password,
    "ssl.ca.location": join(path, "ca.pem"),
  };
  const lines = Object.entries(librdkafka).map(([key, value]) => `${key}=${value}\n`);
  writeSecret(path, `${name}.librdkafka`, lines.join(""));
}
