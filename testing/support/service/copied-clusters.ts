// Brokers in this process, for the tests that need what the simulator lacks: an authorizer, TLS and real files.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openSecureFolder } from "@blumfeld/cli/secure/secure-folder.ts";
import { adminOptionsFromProperties, type ClientOptions, Producer } from "@blumfeld/client";
import { Cluster } from "@blumfeld/standby/base";
import type { SavedState } from "@blumfeld/standby/inventory";
import { stateOf } from "@blumfeld/standby/inventory/test-support/steps.ts";
import { type StartOptions, startBroker } from "blumfeld";
import { onTestFinished } from "vitest";

export const withAuthorizer = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:root; User:ANONYMOUS",
};

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-inventory-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

export async function connect(options: ClientOptions): Promise<Cluster> {
  const cluster = new Cluster(options);
  onTestFinished(() => cluster.close());
  await cluster.refresh();
  return cluster;
}

async function started(options: StartOptions): Promise<string> {
  const broker = await startBroker({ storage: "memory", port: 0, ...options });
  onTestFinished(() => broker.close());
  return broker.bootstrap;
}

export const plainCluster = async (options: StartOptions = {}, client: Partial<ClientOptions> = {}): Promise<Cluster> =>
  connect({ ...client, bootstrapServers: await started(options) });

/** As `blum start --secure` makes it. `cluster` is logged in as the administrator. */
export async function secureCluster(restored: SavedState | null = null) {
  const path = newFolder();
  const folder = await openSecureFolder(path, { host: "127.0.0.1", port: 0, hasData: false, restored }, Date.now());
  const { firstAccess, keyFiles, properties } = folder;
  const bootstrapServers = await started({ firstAccess, keyFiles, properties });
  folder.nameBootstrap(bootstrapServers);
  const text = (name: string): string => readFileSync(join(path, name), "utf8");
  const loginFile = (user: string): ClientOptions => adminOptionsFromProperties(text(`${user}.properties`)).options;
  const logIn = (username: string, password: string): Promise<Cluster> =>
    connect({ ...loginFile("admin"), sasl: { mechanism: "SCRAM-SHA-512", username, password } });
  return { path, bootstrapServers, text, loginFile, logIn, cluster: await connect(loginFile("admin")) };
}

export function realStateOf(source: Cluster, target: Cluster): ReturnType<typeof stateOf> {
  const standby = stateOf(source, target);
  onTestFinished(() => standby.state.close());
  return standby;
}

export async function store({ options }: Cluster, topic: string, key: string, value: object | null): Promise<void> {
  await using producer = new Producer(options);
  await producer.send({ topic, partition: 0, key, value: value && JSON.stringify(value) });
}
