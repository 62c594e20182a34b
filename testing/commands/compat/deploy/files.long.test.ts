// Checks the files of deploy/ with helm, Kubernetes' schemas, docker-compose, systemd-analyze and promtool.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { mustRun } from "../runner/process.ts";
import { allServices, chartDir, composeServices, deployDir, renderChart } from "./rendered.ts";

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

// The newest version, and the oldest that cloud providers still offer.
test.each(["1.37", "1.30"])("the manifests and the chart fit the schemas of Kubernetes %s", async (version) => {
  const nodePorts = { external: { enabled: true, type: "NodePort", hosts: ["a.test"] } };
  const plain = readFileSync(join(deployDir, "kubernetes/blumfeld.yaml"), "utf8");
  const file = join(work, "all.yaml");
  writeFileSync(file, plain + [full, small, nodePorts].map((values) => renderChart(values)).join(""));
  expect(await mustRun("kubernetes-validate", ["--strict", "-k", version, file])).not.toMatch(/ERROR|WARN/);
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

test.each([
  [{ node: {} }, "'node' not allowed"],
  [{ nodes: { count: 1 } }, "nodes.controllers is 3"],
  [{ nodes: { settings: { log: { dirs: "a" } } } }, "the setting log is no string"],
  [{ external: { enabled: true } }, "external.hosts has 0 names"],
  [{ ...open, external: { enabled: true, hosts: ["a", "b", "c"] } }, "external.allowInsecure"],
  [{ ...open, services: { console: { serviceType: "NodePort" } } }, "external.allowInsecure"],
  [{ services: { sql: { enabled: true, replicas: 2 } } }, "services.sql.replicas must be 1"],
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
