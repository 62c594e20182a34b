// Checks the files of deploy/ with helm, Kubernetes' schemas, docker-compose, systemd-analyze and promtool.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { parseAllDocuments } from "yaml";
import { mustRun } from "../runner/process.ts";
import { otherCommands } from "./pages.ts";
import { plainManifest, plainManifestFile } from "./plain-manifest.ts";
import {
  allServices,
  chartDir,
  composeServices,
  deployDir,
  type Manifest,
  managedValues,
  renderChart,
} from "./rendered.ts";

vi.setConfig({ testTimeout: 600_000 });
const work = mkdtempSync(join(tmpdir(), "blumfeld-deploy-"));
afterAll(() => rmSync(work, { recursive: true, force: true }));

const open = { tls: { enabled: false }, auth: { enabled: false } };
const full = {
  services: { ...allServices, registry: { enabled: true, replicas: 2 } },
  nodes: {
    count: 4,
    previousCount: 5,
    antiAffinity: "required",
    storage: { className: "fast" },
    podAnnotations: { a: "b" },
  },
  racks: { enabled: true },
  external: { enabled: true, hosts: ["a.test", "b.test", "c.test", "192.0.2.1"], annotations: { name: "{host}" } },
  apply: { topics: { orders: { partitions: 6 } } },
  applySecret: "passwords",
};
const small = { ...open, nodes: { count: 1, controllers: 1 } };
const ingress = { enabled: true, host: "a.test" };
const withIngress = (values: object = {}) => ({ services: { registry: { ingress, ...values } } });

function manifestsOf(values: object): Manifest[] {
  return parseAllDocuments(renderChart(values)).flatMap((document) => document.toJS() ?? []);
}

// The newest version, and the oldest that cloud providers still offer.
test.each(["1.37", "1.30"])("the manifests and the chart fit the schemas of Kubernetes %s", async (version) => {
  const nodePorts = { external: { enabled: true, type: "NodePort", hosts: ["a.test"] } };
  const plain = readFileSync(plainManifestFile, "utf8");
  const file = join(work, "all.yaml");
  writeFileSync(file, plain + [full, small, nodePorts, managedValues].map((values) => renderChart(values)).join(""));
  expect(await mustRun("kubernetes-validate", ["--strict", "-k", version, file])).not.toMatch(/ERROR|WARN/);
});

test("blumfeld.yaml is what plain-manifest.ts generates from the chart", () => {
  expect(readFileSync(plainManifestFile, "utf8")).toBe(plainManifest());
});

test("each command of the deployment's pages belongs to a test", () => {
  expect(otherCommands()).toEqual([]);
});

test("helm lint finds nothing", async () => {
  expect(await mustRun("helm", ["lint", "--strict", chartDir])).toContain("0 chart(s) failed");
});

test("settings arrive as they were written, and override the chart's", () => {
  const settings = { "log.retention.ms": 604_800_000, "min.insync.replicas": 1, a: false, b: ["x", "y"], c: "\\d" };
  const text = renderChart({ nodes: { settings }, services: { console: { settings: { "blumfeld.hosts": "" } } } });
  for (const line of [
    "log.retention.ms=604800000",
    "min.insync.replicas=1",
    "a=false",
    "b=x,y",
    "c=\\\\d",
    "blumfeld.hosts=",
  ])
    expect(text).toContain(`    ${line}\n`);
});

test("only a change of the count has hooks, and the balancer needs no user that an older release lacks", () => {
  const hooksOf = (nodes: object) => renderChart({ nodes }, "--is-upgrade").match(/(?<=helm.sh\/hook: ).*/g);
  expect([hooksOf({}), hooksOf({ previousCount: 3 })]).toEqual([null, null]);
  expect(hooksOf({ previousCount: 4 })).toEqual(["pre-upgrade", "post-upgrade"]);
  expect(hooksOf({ count: 4, previousCount: 3 })).toEqual(["post-upgrade"]);
  expect(renderChart({})).not.toMatch(/(User:|username="|key: |FIRST_USERS.*)(balancer|catalog)/);
  expect(renderChart({ services: { balancer: { settings: { mode: "full" } } } })).toContain(" mode=full\n");
  // The values of an older release, as `helm upgrade --reuse-values` takes them.
  expect(renderChart({ nodes: { previousCount: null }, services: { balancer: null } })).not.toContain("balancer");
});

test("labels reach every resource and pod, but no selector and no volume claim", () => {
  const nodes = { ...full.nodes, ...managedValues.nodes };
  const monitoring = { enabled: true, labels: { team: "sre" } };
  const manifests = manifestsOf({ ...full, ...managedValues, nodes, monitoring });
  for (const { kind, metadata, spec = {} } of manifests) {
    expect(metadata.labels, `${kind} ${metadata.name}`).toMatchObject({ "cost-center": "42" });
    expect(JSON.stringify([spec.selector, spec.volumeClaimTemplates])).not.toMatch(/team|cost-center|tier/);
  }
  const teamOf = (kind: string) => manifests.find((each) => each.kind === kind).metadata.labels.team;
  expect([teamOf("Service"), teamOf("PodMonitor")]).toEqual(["data", "sre"]);
  const pods = manifests.flatMap(({ kind, spec }) => (kind === "StatefulSet" ? spec.template.metadata.labels : []));
  expect(pods.slice(0, 2)).toMatchObject([{ team: "storage" }, { team: "data", tier: "service" }]);
});

test("only the nodes get their volumes, and only Connect and the SQL gateway the key for secrets", () => {
  const sets = manifestsOf(managedValues).filter(({ kind }) => kind === "StatefulSet");
  const partsWith = (volume: string): string[] =>
    sets
      .map(({ spec }) => spec.template.spec)
      .filter(({ containers, volumes }) =>
        [volumes, containers[0].volumeMounts].every((list) => list.some(({ name }: Manifest) => name === volume)),
      )
      .map(({ containers }) => containers[0].name);
  expect([partsWith("keytab"), partsWith("secrets-key")]).toEqual([["broker"], ["connect", "sql"]]);
});

test("the permission to read machines goes to the nodes' own account", () => {
  const manifests = manifestsOf({ racks: { enabled: true }, nodes: { serviceAccount: { name: "existing" } } });
  expect(manifests.filter(({ kind }) => /^(ServiceAccount|ClusterRoleBinding)$/.test(kind))).toMatchObject([
    { subjects: [{ name: "existing" }] },
  ]);
});

test("an Ingress has TLS, names its host to the console, and goes without logins only if it says so", () => {
  expect(manifestsOf(withIngress()).filter(({ kind }) => kind === "Ingress")).toMatchObject([
    { spec: { tls: [{ hosts: ["a.test"] }] } },
  ]);
  const text = renderChart({ ...open, services: { console: { ingress: { ...ingress, allowInsecure: true } } } });
  expect(text).toMatch(/blumfeld\.hosts=.*,a\.test\n/);
  expect(text).not.toContain("backend-protocol");
});

test.each([
  [{ ...open, ...withIngress() }, "auth.enabled is false"],
  [{ ...open, ...withIngress(), external: { allowInsecure: true } }, "services.registry.ingress.allowInsecure"],
  [withIngress({ settings: { "authentication.method": "NONE" } }), 'authentication.method is "NONE"'],
  [withIngress({ settings: { "authentication.skip.paths": ["/*"] } }), "authentication.skip.paths is"],
  [withIngress({ env: [{ name: "SCHEMA_REGISTRY_AUTHENTICATION_METHOD", value: "NONE" }] }), "its env sets"],
  [{ ...withIngress(), serviceDefaults: { settings: { "authentication.method": "" } } }, "without logins"],
  [{ serviceDefaults: { ingress } }, "both have the host a.test"],
  [{ services: { console: { ingress: { enabled: true } } } }, "services.console.ingress.host is missing"],
  [{ services: { mqtt: { enabled: true, ingress } } }, "carries only HTTP"],
  [{ image: { digest: "latest" } }, "/image/digest"],
  [{ user: { id: 0 } }, "/user/id"],
  [{ user: { id: 1000, assigned: true } }, "remove user.id"],
  [{ labels: { "app.kubernetes.io/name": "a" } }, "labels has app.kubernetes.io/name"],
  [{ serviceDefaults: { podLabels: { "app.kubernetes.io/managed-by": "a" } } }, "which the chart sets itself"],
  [{ nodes: { volumes: [{ name: "data", emptyDir: {} }] } }, "one of the chart's own volumes"],
  [{ nodes: { serviceAccount: { name: "a", annotations: { b: "c" } } } }, "nodes.serviceAccount has annotations"],
  [{ serviceDefaults: { serviceAccount: { create: true, name: "a" } } }, "both create the account a"],
  [{ node: {} }, "'node' not allowed"],
  [{ nodes: { settings: { "log.segment.bytes": "1GiB" } } }, "takes no units"],
  [
    {
      services: { rest: { enabled: true, serviceType: "LoadBalancer", settings: { "authentication.method": "NONE" } } },
    },
    "services.rest.serviceType may open the service without logins",
  ],
  [{ nodes: { count: 1 } }, "nodes.controllers is 3"],
  [{ nodes: { settings: { log: { dirs: "a" } } } }, "the setting log is no string"],
  [{ external: { enabled: true } }, "external.hosts has 0 names"],
  [{ ...open, external: { enabled: true, hosts: ["a", "b", "c"] } }, "external.allowInsecure"],
  [{ ...open, services: { console: { serviceType: "NodePort" } } }, "external.allowInsecure"],
  [{ services: { console: { enabled: true, replicas: 2 } } }, "services.console.replicas must be 1"],
  [{ services: { catalog: { enabled: true } } }, "services.catalog.settings.warehouse is missing"],
])("the chart refuses %j", (values, message) => {
  expect(() => renderChart(values)).toThrow(message);
});

test.each(["compose.yaml", "compose.cluster.yaml"])(
  "%s publishes ports on loopback only, and mounts what exists",
  (file) => {
    const services = Object.values(composeServices(file, "--profile", "monitoring"));
    expect(new Set(services.flatMap(({ ports }) => ports.map((port) => port.host_ip)))).toEqual(new Set(["127.0.0.1"]));
    const mounted = services.flatMap(({ volumes = [] }) => volumes.filter(({ type }) => type === "bind"));
    expect(mounted.filter(({ source }) => !existsSync(source))).toEqual([]);
  },
);

test.each(["blumfeld.service", "blumfeld@.service"])("systemd-analyze accepts %s", async (name) => {
  // It requires that the unit's program exists.
  const text = readFileSync(join(deployDir, "systemd", name), "utf8").replaceAll("/usr/local/bin/blum", "/usr/bin/env");
  const unit = join(work, name.replace("@", "@registry"));
  writeFileSync(unit, text);
  expect(await mustRun("systemd-analyze", ["verify", unit])).not.toContain("blumfeld");
});

test("promtool accepts the configuration, and the alerts pass their tests", async () => {
  const cwd = join(deployDir, "prometheus");
  expect(await mustRun("promtool", ["check", "config", "prometheus.yml"], { cwd })).toContain("rules found");
  expect(await mustRun("promtool", ["test", "rules", "alerts.test.yaml"], { cwd })).toContain("SUCCESS");
});
