// What helm and docker-compose make of the files in deploy/. Neither is asked to reach a server.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { projectDir } from "../runner/cache.ts";

// biome-ignore lint/suspicious/noExplicitAny: Kubernetes' schemas check these objects in files.long.test.ts.
export type Manifest = any;

export const deployDir = join(projectDir, "deploy");
export const chartDir = join(deployDir, "helm/blumfeld");
export const serviceNames = ["registry", "catalog", "connect", "rest", "mqtt", "sql", "ksql", "balancer", "console"];
export const allServices = {
  ...Object.fromEntries(serviceNames.map((name) => [name, { enabled: true }])),
  catalog: { enabled: true, settings: { warehouse: "/var/lib/blumfeld/lake" } },
};

export const digest = `sha256:${"0123456789abcdef".repeat(4)}`;
/** The values that a cluster with policies asks for. The cluster needs the priority class, and the account `existing`. */
export const managedValues = {
  image: { digest },
  labels: { team: "data", "cost-center": "42" },
  user: { id: 1_000_680_000, groupId: 0 },
  secrets: { existingSecret: "secrets-key" },
  nodes: {
    priorityClassName: "important",
    serviceAccount: { create: true, annotations: { role: "tiering" } },
    podLabels: { team: "storage" },
    volumes: [{ name: "keytab", secret: { secretName: "keytab" } }],
    volumeMounts: [{ name: "keytab", mountPath: "/etc/keytab" }],
  },
  serviceDefaults: { serviceAccount: { create: true }, priorityClassName: "important", podLabels: { tier: "service" } },
  services: {
    ...allServices,
    connect: { enabled: true, serviceAccount: { create: false, name: "existing" } },
    console: { enabled: true, ingress: { enabled: true, host: "console.test", className: "nginx", tlsSecret: "web" } },
  },
};

/** The manifests of the release `shop` in the namespace `data`. Throws with helm's message. */
export function renderChart(values: object, ...options: string[]): string {
  const args = ["template", "shop", chartDir, "--namespace", "data", "--values", "-", ...options];
  return execFileSync("helm", args, { input: JSON.stringify(values), encoding: "utf8", stdio: "pipe" });
}

export interface ComposeService {
  readonly command: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string>>;
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly ports: readonly { readonly host_ip: string; readonly target: number }[];
  readonly volumes?: readonly { readonly type: string; readonly source: string; readonly target: string }[];
}

export function composeServices(file: string, ...options: string[]): Record<string, ComposeService> {
  const args = ["--file", join(deployDir, "docker", file), ...options, "config", "--format", "json"];
  return JSON.parse(execFileSync("docker-compose", args, { encoding: "utf8" })).services;
}
