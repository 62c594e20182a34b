// A namespace of the machine's Kubernetes, with the commands that its tests need.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { projectDir } from "../runner/cache.ts";
import { machineShell, mustOnMachine, note, onMachineNow, until, volumeWith } from "./machine/inside.ts";
import type { Manifest } from "./rendered.ts";

/** The chart's path on the machine. */
export const chart = "deploy/helm/blumfeld";
const nodeScript = "testing/commands/compat/deploy/machine/kubernetes-node.sh";

export async function setKubernetes(state: "up" | "down"): Promise<void> {
  await mustOnMachine("bash", "-c", readFileSync(join(projectDir, nodeScript), "utf8"), "kubernetes-node.sh", state);
}

/** Gives this checkout's image another name in Kubernetes, as if a registry had it. */
export const tagImage = (name: string): Promise<string> =>
  machineShell(
    `ctr -a /run/pods/containerd.sock -n k8s.io images tag --force docker.io/library/blumfeld:latest ${name}`,
  );

export class Namespace {
  readonly name: string;

  private constructor(name: string) {
    this.name = name;
  }

  /** The namespace enforces the Pod Security level `restricted`. */
  static async create(name: string): Promise<Namespace> {
    await machineShell(`kubectl get namespace ${name} || kubectl create namespace ${name}
      kubectl label namespace ${name} pod-security.kubernetes.io/enforce=restricted`);
    return new Namespace(name);
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return mustOnMachine("kubectl", "--namespace", this.name, ...args);
  }

  apply(manifest: string): Promise<string> {
    return this.kubectl("apply", "--filename", join(volumeWith({ manifest }), "manifest"));
  }

  /** Installs or upgrades the release `shop`, and waits for its hooks. */
  helm(folder: string, values: object, ...options: readonly string[]): Promise<string> {
    const file = join(volumeWith({ values: JSON.stringify(values) }), "values");
    const place = ["--namespace", this.name, "--timeout=9m", "--values", file];
    return mustOnMachine("helm", "upgrade", "--install", "shop", folder, ...place, ...options);
  }

  list(kind: string): Manifest[] {
    return JSON.parse(onMachineNow("kubectl", "--namespace", this.name, "get", kind, "--output=json")).items;
  }

  find(kind: string, name: string): Manifest {
    return JSON.parse(onMachineNow("kubectl", "--namespace", this.name, "get", kind, name, "--output=json"));
  }

  secret(name: string): Record<string, string> {
    const pairs = Object.entries<string>(this.find("secret", name).data);
    return Object.fromEntries(pairs.map(([key, value]) => [key, Buffer.from(value, "base64").toString()]));
  }

  /** Waits until every pod has its newest template and is ready. */
  async rolledOut(): Promise<void> {
    for (const { kind, metadata } of this.list("statefulsets,deployments"))
      await this.kubectl("rollout", "status", `${kind}/${metadata.name}`, "--timeout=9m");
  }

  /** Runs a shell command in the pod, which must succeed, and returns its output. */
  shell(pod: string, script: string): Promise<string> {
    return this.kubectl("exec", "--quiet", pod, "--", "bash", "-eo", "pipefail", "-c", script);
  }

  log(pod: string): Promise<string> {
    return this.kubectl("logs", pod, "--all-containers");
  }

  /** The state of the pods and the ends of their logs, for a test that has failed. */
  describe(): Promise<string> {
    return machineShell(`kubectl -n ${this.name} get pods; kubectl -n ${this.name} get events --field-selector type=Warning | tail
      for pod in $(kubectl -n ${this.name} get pods -o name); do kubectl -n ${this.name} logs --prefix --tail=8 $pod || true; done`);
  }

  async remove(): Promise<void> {
    await this.kubectl("delete", "statefulsets,deployments,replicasets,jobs", "--all", "--cascade=orphan");
    await this.kubectl("delete", "pods", "--all", "--grace-period=1");
  }
}

/** Creates a namespace for the current test. */
export async function namespaceOfTest(name: string): Promise<Namespace> {
  const space = await Namespace.create(name);
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") console.error(await space.describe());
    await space.remove();
  });
  return space;
}

type Shell = (script: string) => Promise<string>;

/** Starts a pod for the commands of a client. With `release`, it logs in as that release's administrator. */
export async function clientPod(
  space: Namespace,
  { bootstrap, release }: { bootstrap?: string; release?: string },
): Promise<Shell> {
  const sources = {
    "/etc/blumfeld": { configMap: { name: `${release}-broker` } },
    "/etc/blumfeld-tls": { secret: { secretName: `${release}-tls` } },
    "/etc/blumfeld-auth": { secret: { secretName: `${release}-auth` } },
  };
  const mounts = release === undefined ? [] : Object.entries(sources);
  const variable =
    release === undefined
      ? { name: "BLUM_BOOTSTRAP", value: bootstrap }
      : { name: "BLUM_COMMAND_CONFIG", value: "/etc/blumfeld/admin.properties" };
  const container = {
    name: "client",
    image: "blumfeld:8.0.0",
    args: ["sleep", "infinity"],
    env: [variable],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: mounts.map(([mountPath], at) => ({ name: `v${at}`, mountPath })),
  };
  const spec = {
    containers: [container],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    volumes: mounts.map(([, source], at) => ({ name: `v${at}`, ...source })),
  };
  // The namespace's service account appears a moment after the namespace.
  await until(() => space.apply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "client" }, spec })));
  await space.kubectl("wait", "--for=condition=Ready", "pod/client", "--timeout=5m");
  return (script) => space.shell("client", script);
}

/** Writes to `orders` while `work` runs. Every record must be acknowledged, and be in the topic once. */
export async function expectNoLoss(client: Shell, work: () => Promise<unknown>): Promise<void> {
  await client("touch /tmp/on");
  const lines = "n=0; while [ -e /tmp/on ]; do echo r$((++n)); sleep 0.05; done";
  const writing = client(`${lines} | tee /tmp/sent | blum produce orders`);
  await Promise.all([writing, work().finally(() => client("rm /tmp/on"))]);
  const sent = (await client("cat /tmp/sent")).trim().split("\n");
  const read = (await client("blum consume orders --from beginning --exit")).match(/^r\d+$/gm);
  expect(read?.toSorted()).toEqual(sent.toSorted());
  note(`${sent.length} of ${sent.length} records were read once`);
}
