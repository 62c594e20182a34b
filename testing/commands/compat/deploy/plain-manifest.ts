// Generates deploy/kubernetes/blumfeld.yaml from the chart: npx tsx testing/commands/compat/deploy/plain-manifest.ts
// The file keeps the names, selectors and listeners that it had when it was written by hand. Kubernetes refuses to change
// the selectors, the names decide which volumes the pods get, and old and new nodes must have a listener in common.
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { parseAllDocuments, stringify } from "yaml";
import { fetchFromConda } from "../runner/conda.ts";
import { deployDir, type Manifest, renderChart } from "./rendered.ts";

export const plainManifestFile = join(deployDir, "kubernetes/blumfeld.yaml");

const header = `# Three nodes and the balancer, without TLS and logins: kubectl apply -f deploy/kubernetes/blumfeld.yaml
# Before the first start, replace cluster-id by the output of \`blum storage random-uuid\`, and keep that value.
# On OpenShift, which assigns the ids, remove runAsUser, runAsGroup and fsGroup.
# testing/commands/compat/deploy/plain-manifest.ts generates this file from the Helm chart.
`;

const variable = (name: string): string => `\${env:${name}}`;
const scraped = (port: number) => ({ "prometheus.io/scrape": "true", "prometheus.io/port": String(port) });
const values = {
  tls: { enabled: false },
  auth: { enabled: false },
  nodes: {
    podAnnotations: scraped(9400),
    env: [{ name: "NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } }],
    settings: {
      "process.roles": "broker,controller",
      listeners: "PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093",
      "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name": "PLAINTEXT",
      // The file does not know its namespace, which clients in other namespaces need.
      "advertised.listeners": `PLAINTEXT://${variable("POD_NAME")}.blumfeld-nodes.${variable("NAMESPACE")}.svc:9092`,
      "config.providers": "env",
      "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    },
  },
  services: { registry: { enabled: false }, console: { enabled: false }, balancer: { podAnnotations: scraped(8089) } },
};

const withPlainNames = (text: string): string =>
  text
    .replaceAll("shop-blumfeld", "blumfeld")
    .replaceAll(".data.svc", "")
    .replaceAll("blumfeld-broker-pods", "blumfeld-nodes")
    .replaceAll("blumfeld-broker", "blumfeld");

const isEmpty = (value: unknown): boolean => ["{}", "[]"].includes(JSON.stringify(value));

/** Replaces Helm's labels, and omits the values that the chart has left empty. */
function plain(name: string, value: Manifest): unknown {
  const part = value?.["app.kubernetes.io/component"];
  if (part !== undefined) return { app: part === "broker" ? "blumfeld" : `blumfeld-${part}` };
  return isEmpty(value) && name !== "emptyDir" ? undefined : value;
}

function adapt({ data, kind, metadata, spec }: Manifest): object {
  if (kind === "ConfigMap" && metadata.name === "blumfeld") {
    // server.properties has the roles and the listeners.
    for (const name of Object.keys(data).filter((each) => each.startsWith("node-")))
      data[name] = data[name].replace(/\n.*/s, "\n");
    return { data: { "cluster-id": "4L6g3nShT-eMCtK--X86sw", ...data, "read-rack.sh": undefined } };
  }
  const isInnerPort = ({ name }: Manifest): boolean => name === "nodes" || name === "external";
  if (kind === "Service") spec.ports = spec.ports.filter((port: Manifest) => !isInnerPort(port));
  if (kind !== "StatefulSet") return {};
  const [container] = spec.template.spec.containers;
  if (metadata.name !== "blumfeld")
    return { kind: "Deployment", spec: { ...spec, serviceName: undefined, podManagementPolicy: undefined } };
  container.name = "blumfeld";
  container.ports = container.ports.filter((port: Manifest) => !isInnerPort(port));
  const clusterId = { name: "CLUSTER_ID", valueFrom: { configMapKeyRef: { name: "blumfeld", key: "cluster-id" } } };
  container.env = container.env.map((each: Manifest) => (each.name === clusterId.name ? clusterId : each));
  return {};
}

export function plainManifest(): string {
  const manifests = parseAllDocuments(withPlainNames(renderChart(values)))
    .flatMap((document): Manifest => document.toJS() ?? [])
    .filter(({ metadata }) => metadata.name !== "blumfeld-balancer-pods")
    .map((manifest) => JSON.parse(JSON.stringify({ ...manifest, ...adapt(manifest) }, plain)));
  return header + manifests.map((manifest) => stringify(manifest, { lineWidth: 0 })).join("---\n");
}

if (process.argv[1] === import.meta.filename) {
  process.env.PATH += delimiter + (await fetchFromConda("helm", "kubernetes-helm=4"));
  writeFileSync(plainManifestFile, plainManifest());
}
