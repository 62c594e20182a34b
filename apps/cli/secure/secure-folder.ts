// The folder of `blum start --secure`, beside the data: a certificate authority, the broker's certificate, and the files with which clients log in as each
// user. Passwords are only in these files, which only their owner can read.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { type Acl, aclOperations, aclResourceTypes } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { formatProperties, parseProperties } from "@blumfeld/core/model/settings";
import { parseJaas, scramLoginModule, serviceResources } from "@blumfeld/core/security";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { protectingEntries } from "@blumfeld/operations/access/protection";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { FirstAccess } from "blumfeld";
import { keepRenewed } from "./certificate-renewal.ts";
import { createAuthority, createBrokerCertificate, type PemPair, renewedAuthority } from "./certificates.ts";
import { adminName, appName, servedFilesMarker } from "./how-to-connect.ts";

const mechanism = "SCRAM-SHA-512";
const users = [adminName, appName] as const;

export interface SecureFolder {
  readonly path: string;
  /** The settings that `--secure` adds to those of the node. */
  readonly properties: Readonly<Record<string, string>>;
  readonly firstAccess: FirstAccess;
  /** Writes the broker's address to the files for clients. */
  nameBootstrap(bootstrap: string): void;
  /** Renews the certificates in time, and settles as `stopped` does. */
  renewUntil(stopped: Promise<void>, logger: Logger): Promise<void>;
}

/** Creates the folder or reads the existing one. Passwords and the authority's key stay; the certificates are renewed. */
export async function openSecureFolder(
  path: string,
  node: {
    readonly host: string;
    readonly port: number;
    readonly hasData: boolean;
    readonly servicesHost?: string | undefined;
  },
  nowMs: number,
): Promise<SecureFolder> {
  const isNew = !existsSync(join(path, "ca.pem"));
  if (isNew && node.hasData)
    throw new CliFailure(
      `the data directory was created without --secure: ${path} does not exist`,
      "choose a new directory with --data, or configure listeners and users as in docs/security.md",
    );
  mkdirSync(path, { recursive: true, mode: 0o700 });
  // The folder is often inside a program's repository. `git add .` must not add keys and passwords.
  writeFileSync(join(path, ".gitignore"), "*\n");
  let authority = isNew ? await createAuthority(nowMs) : readAuthority(path);
  const hosts = hostsOf(node.host, node.servicesHost ?? "");
  const warnings: string[] = [];
  const issue = async (atMs: number): Promise<void> => {
    const renewed = await renewedAuthority(authority, atMs);
    if (renewed !== null) {
      writeFileSync(join(path, "ca.pem.new"), renewed.authority.certificate);
      renameSync(join(path, "ca.pem.new"), join(path, "ca.pem"));
      authority = renewed.authority;
      const end = new Date(renewed.formerEndMs).toISOString();
      warnings.push(`${join(path, "ca.pem")} is renewed. Replace its copies and restart its users before ${end}`);
    }
    const broker = await createBrokerCertificate(authority, hosts, atMs);
    // Running services read the file at any moment, and must not find half of it.
    writeSecret(path, "broker.pem.new", broker.privateKey + broker.certificate);
    renameSync(join(path, "broker.pem.new"), join(path, "broker.pem"));
  };
  await issue(nowMs);
  const passwords = new Map(users.map((name) => [name, isNew ? newPassword() : readPassword(path, name)]));
  const nameBootstrap = (bootstrap: string): void => {
    for (const [name, password] of passwords) writeClientFiles(path, { name, password, bootstrap });
  };
  if (isNew) {
    // This writes the clients' files, which contain the new passwords. It must happen before the cluster is formatted with these users. Otherwise, if the start
    // failed after the formatting, nobody would know the passwords.
    nameBootstrap(`${node.host}:${node.port}`);
    writeSecret(path, "ca-key.pem", authority.privateKey);
    writeFileSync(join(path, servedFilesMarker), "While this file exists, the catalog serves the files of the lake.\n");
    // Write ca.pem last: the folder counts as complete once this file exists.
    writeFileSync(join(path, "ca.pem"), authority.certificate);
  }
  return {
    path,
    properties: {
      ...propertiesOf(path, node),
      "delegation.token.secret.key": tokenKeyIn(path),
      ...registryPropertiesOf(path, passwords.get(adminName)!),
    },
    firstAccess: {
      users: [...passwords].map(([name, password]) => ({ name, mechanism, secret: { password } })),
      rights: appRights(),
    },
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
  writeFileSync(join(path, name), text, { mode: 0o600 });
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
