// Installs and upgrades blumfeld.yaml and the chart, in namespaces that enforce the Pod Security level "restricted".
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { projectDir } from "../runner/cache.ts";
import { mustRun } from "../runner/process.ts";
import { machineShell, until, volumeWith } from "./machine/inside.ts";
import { lastRelease } from "./machine/machine.ts";
import { commands } from "./pages.ts";
import { chart, clientPod, expectNoLoss, namespaceOfTest, setKubernetes, tagImage } from "./pods.ts";
import { allServices, digest, managedValues, serviceNames } from "./rendered.ts";

const name = "shop-blumfeld";

/** Returns a folder with the commit's `deploy`. */
async function deployOf(commit: string): Promise<string> {
  const folder = volumeWith();
  await mustRun("sh", ["-c", 'git archive "$0" deploy | tar -x -C "$1"', commit, folder], { cwd: projectDir });
  return folder;
}

beforeAll(async () => {
  await setKubernetes("up");
  await tagImage(`docker.io/library/blumfeld@${digest}`);
  await machineShell("kubectl create priorityclass important --value=1000");
});
afterAll(() => setKubernetes("down"));

async function managedNamespace(namespace: string) {
  const space = await namespaceOfTest(namespace);
  await space.kubectl("create", "serviceaccount", "existing");
  await space.kubectl("create", "secret", "generic", "keytab", "--from-literal=keytab=none");
  await space.kubectl(
    "create",
    "secret",
    "generic",
    "secrets-key",
    `--from-literal=secrets.key=${btoa("k".repeat(32))}`,
  );
  return space;
}

test("blumfeld.yaml has a stable quorum, and serves other namespaces; a pod that is not restricted is refused", async () => {
  await machineShell(commands.plainManifest);
  // The level applies from here on. The upgrade of the next test has it from the start.
  const space = await namespaceOfTest("kafka");
  await space.rolledOut();
  const client = await clientPod(await namespaceOfTest("shop"), { bootstrap: "blumfeld.kafka.svc:9092" });
  expect(await client("echo hello | blum produce a; blum consume a --group g --from beginning --count 1")).toContain(
    "hello",
  );
  // The cluster's DNS may still have the last pod's former address for 30 s.
  expect(await until(() => space.shell("blumfeld-0", "blum doctor"))).toContain("all 3 voters follow");
  expect(await space.kubectl("logs", "--selector=app=blumfeld", "--tail=-1")).not.toMatch(/at blumfeld-\d:9093/);
  await expect(space.kubectl("run", "other", "--image=other")).rejects.toThrow('violates PodSecurity "restricted');
});

test("a cluster of the last release's blumfeld.yaml upgrades to today's with its volumes", async () => {
  const space = await namespaceOfTest("plain");
  const file = "deploy/kubernetes/blumfeld.yaml";
  const earlier = readFileSync(join(await deployOf(lastRelease.commit), file), "utf8");
  // That file's quorum comes and goes, so the records are written while its controllers have the right addresses.
  await space.apply(earlier.replace(/advertised\.listeners=[^"]*/, "$&,CONTROLLER://$POD_NAME.blumfeld-nodes:9093"));
  await space.rolledOut();
  await space.shell("blumfeld-0", "seq 100 | blum produce orders");
  await space.apply(earlier);
  await space.kubectl("delete", "pods", "--selector=app=blumfeld", "--grace-period=5");
  await until(() => space.shell("blumfeld-0", "pgrep -f 'blum start'"));
  const volumes = () => space.list("persistentvolumeclaims").map(({ spec }) => spec.volumeName);
  const before = volumes();
  await space.kubectl("apply", "--filename", file);
  await space.rolledOut();
  const read = await space.shell("blumfeld-0", "blum consume orders --from beginning --exit");
  expect(new Set(read.match(/^\d+$/gm)).size).toBe(100);
  expect(volumes()).toEqual(before);
  expect(await until(() => space.shell("blumfeld-0", "blum doctor"))).toContain("all 3 voters follow");
});

test("a rolling upgrade of the last release's chart under load loses no record", async () => {
  const space = await namespaceOfTest("rolling");
  const values = { apply: { topics: { orders: { partitions: 6 } } } };
  await space.helm(join(await deployOf(lastRelease.commit), chart), values);
  await space.rolledOut();
  const version = (): Promise<string> => space.shell(`${name}-broker-0`, "blum --version");
  expect(await version()).toContain(lastRelease.version);
  await expectNoLoss(await clientPod(space, { release: name }), async () => {
    await space.helm(chart, values);
    await space.rolledOut();
  });
  expect(await version()).not.toContain(lastRelease.version);
});

test("an installation's pods run with their accounts, priority, labels, digest and user", async () => {
  const space = await managedNamespace("fresh");
  const values = { ...managedValues, racks: { enabled: true }, apply: { topics: { orders: { partitions: 6 } } } };
  expect(await space.helm(chart, values)).toContain("https://console.test");
  await space.rolledOut();
  const pods = space.list("pods").filter(({ status }) => status.phase === "Running");
  expect(pods).toHaveLength(3 + serviceNames.length);
  for (const { metadata, spec } of pods) {
    expect(metadata.labels, metadata.name).toMatchObject({ "cost-center": "42" });
    expect(spec, metadata.name).toMatchObject({
      priority: 1000,
      securityContext: { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 0 },
      containers: [{ image: expect.stringContaining(`@${digest}`) }],
    });
  }
  expect(await space.shell(`${name}-broker-0`, "id -u")).toBe("1000680000\n");
  const accounts = ["broker", "sql", "connect"].map(
    (part) => space.find("pod", `${name}-${part}-0`).spec.serviceAccountName,
  );
  expect(accounts).toEqual([`${name}-broker`, `${name}-sql`, "existing"]);
  expect(space.list("ingresses")).toMatchObject([{ spec: { rules: [{ host: "console.test" }] } }]);

  const mayReadMachines = (account: string): Promise<string> =>
    space.kubectl("auth", "can-i", "get", "nodes", "--all-namespaces", `--as=system:serviceaccount:fresh:${account}`);
  expect(await mayReadMachines(`${name}-broker`)).toBe("yes\n");
  await expect(mayReadMachines(`${name}-sql`)).rejects.toThrow(/\nno\n/);
});

test("pods without a user id are admitted", async () => {
  const space = await namespaceOfTest("assigned");
  await space.helm(chart, { user: { assigned: true } });
  await until(() => expect(space.list("pods")).toHaveLength(6));
  for (const { spec } of space.list("pods"))
    expect(Object.keys(spec.securityContext)).toEqual(["fsGroupChangePolicy", "runAsNonRoot", "seccompProfile"]);
});

test("an upgrade from a chart without the managed values keeps pods and passwords, and can then take them all", async () => {
  const space = await managedNamespace("earlier");
  const earlier = { image: { tag: "8.0.0" }, nodes: { count: 4 }, services: allServices };
  await space.helm(join(await deployOf("d10b260e"), chart), earlier);
  await space.rolledOut();
  // The nodes' checksum covers the script that starts them, which has changed since.
  const specs = () => {
    const sets = space.list("statefulsets");
    delete sets.find(({ metadata }) => metadata.name === `${name}-broker`).spec.template.metadata.annotations[
      "checksum/settings"
    ];
    return sets.map(({ spec }) => spec);
  };
  const kept = () => ["auth", "ca"].map((part) => space.secret(`${name}-${part}`));
  const specsBefore = specs();
  const keptBefore = kept();
  // Since release 0.5, a SQL gateway tells the others its name.
  const gateway = specsBefore.find(({ serviceName }) => serviceName === `${name}-sql-pods`).template.spec.containers[0];
  gateway.args.push(`--set=sql-gateway.advertised.host.name=$(POD_NAME).${name}-sql-pods.earlier.svc`);

  // The first has no defaults for the new values.
  await space.helm(chart, {}, "--reuse-values");
  expect(specs()).toEqual(specsBefore);
  await space.helm(chart, earlier);
  expect(specs()).toEqual(specsBefore);
  await space.rolledOut();

  // The count falls to 3 in the upgrade that creates the nodes' account, so the drain cannot have that account.
  await space.helm(chart, managedValues);
  const hooks = parseAllDocuments(await machineShell("helm get hooks shop --namespace earlier"));
  const accounts = hooks.map((hook) => hook.getIn(["spec", "template", "spec", "serviceAccountName"]));
  expect(accounts).toEqual([undefined, `${name}-broker`]);
  expect(kept()).toEqual(keptBefore);
  for (const { spec } of space.list("statefulsets"))
    expect(spec.template.metadata.labels).toMatchObject({ "cost-center": "42" });
});
