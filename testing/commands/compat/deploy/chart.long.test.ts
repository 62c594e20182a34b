// Installs the Helm chart on the machine's Kubernetes: nodes and services with TLS and logins, racks, access from
// outside, a rolling restart, scaling and larger disks.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { version } from "@blumfeld/core/base";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { Container, removeContainers } from "./containers.ts";
import { machineShell, until, volumeWith } from "./machine/inside.ts";
import { commands } from "./pages.ts";
import { chart, expectNoLoss, Namespace, namespaceOfTest, setKubernetes, tagImage } from "./pods.ts";
import { allServices, deployDir, type Manifest, serviceNames } from "./rendered.ts";

const name = "shop-blumfeld";
const firstNode = `${name}-broker-0`;
const alertsFile = join(deployDir, "prometheus/alerts.yaml");

/** Defines a resource of the Prometheus Operator, without its schema. */
function operatorResource(kind: string): string {
  const group = "monitoring.coreos.com";
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  return JSON.stringify({
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: "Namespaced", names: { kind, plural }, versions },
  });
}

beforeAll(async () => {
  await setKubernetes("up");
  const files = volumeWith({ "a.json": operatorResource("PodMonitor"), "b.json": operatorResource("PrometheusRule") });
  await machineShell(`kubectl create --filename ${files}; kubectl wait --for=condition=Established crd --all`);
});
afterAll(() => setKubernetes("down"));

describe("with TLS and logins", () => {
  let space: Namespace;
  let client: Container;
  const inside = (script: string): Promise<string> => space.shell(firstNode, script);
  const values = {
    nodes: { count: 4 },
    services: { ...allServices, registry: { enabled: true, replicas: 2 }, connect: { enabled: true, replicas: 2 } },
    racks: { enabled: true },
    monitoring: { enabled: true },
    external: { enabled: true, type: "NodePort", hosts: ["kafka.test"] },
    apply: {
      topics: { orders: { partitions: 8, configs: { "retention.ms": 604_800_000 } } },
      users: { shop: { passwordVariable: "SHOP" } },
      acls: ["allow User:shop all topic:orders", "allow User:shop all group:shop"],
    },
    applySecret: "passwords",
  };

  beforeAll(async () => {
    space = await Namespace.create("whole");
    await space.kubectl("create", "secret", "generic", "passwords", "--from-literal=SHOP=secret");
    await space.helm(chart, values);
    await space.rolledOut();
    const shop = `bootstrap.servers=kafka.test:31091,kafka.test:31092
      security.protocol=SASL_SSL\nssl.truststore.location=/mnt/ca.crt\nsasl.mechanism=SCRAM-SHA-512
      sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="shop" password="secret";`;
    client = new Container({
      name: "client",
      command: ["sleep", "infinity"],
      environment: { BLUM_COMMAND_CONFIG: "/mnt/shop" },
      volumes: { "/mnt": volumeWith({ "ca.crt": space.secret(`${name}-tls`)["ca.crt"]!, shop }) },
      options: ["--add-host=kafka.test:192.0.2.1"],
    });
  });
  beforeEach(({ onTestFailed }) => onTestFailed(async () => console.error(await space.describe())));
  afterAll(async () => {
    await removeContainers();
    await space.remove();
  });

  test("the nodes know their racks, and no pod logs a warning about its settings", async () => {
    expect((await inside("blum cluster nodes")).match(/zone-a/g)).toHaveLength(4);
    for (const { metadata } of space.list("pods")) expect(await space.log(metadata.name)).not.toContain('"setting"');
  });

  test("a client outside has the permissions of its user, and no others", async () => {
    expect(
      await client.shell(
        "echo hello | blum produce orders; blum consume orders --group shop --from beginning --count 1",
      ),
    ).toContain("hello");
    await expect(client.shell("blum topic create other")).rejects.toThrow(/authoriz|permission/i);
  });

  test("the services work together, and Prometheus's login sees their metrics", async () => {
    await inside(`BLUM_SERVICE=rest KAFKA_REST_LISTENERS=https://${name}-rest:8082 blumfeld-health`);
    const passwords = space.secret(`${name}-auth`);
    const urlOf = (service: string): string =>
      `https://${name}-${service}.whole.svc:${space.find("service", `${name}-${service}`).spec.ports[0].port}`;
    const curl = (user: string): string =>
      `curl -sS --fail-with-body --cacert /etc/blumfeld-tls/ca.crt -u ${user}:${passwords[user]}`;
    const post = (url: string, body: unknown, type = "application/json"): Promise<string> =>
      inside(`${curl("admin")} ${url} -H 'content-type: ${type}' -d @- <<'END'\n${JSON.stringify(body)}\nEND`);
    const schema = JSON.stringify({ type: "record", name: "Visit", fields: [{ name: "city", type: "string" }] });
    // One instance of each pair does not lead, and forwards to the other.
    const config = { "connector.class": "FileStreamSink", topics: "COPY", file: "/tmp/out" };
    for (const number of [0, 1]) {
      const podOf = (service: string): string =>
        `https://${name}-${service}-${number}.${name}-${service}-pods.whole.svc`;
      await until(() => post(`${podOf("registry")}:8081/subjects/s${number}/versions`, { schema }));
      const avro = { "value.converter": "io.confluent.connect.avro.AvroConverter" };
      await post(`${podOf("connect")}:8083/connectors`, { name: `out${number}`, config: { ...config, ...avro } });
    }
    await inside("blum topic create visits");
    const records = { value_schema: schema, records: [{ value: { city: "Brno" } }] };
    await post(`${urlOf("rest")}/topics/visits`, records, "application/vnd.kafka.avro.v2+json");
    await post(`${urlOf("ksql")}/ksql`, {
      ksql: "CREATE STREAM v WITH (kafka_topic='visits', value_format='AVRO'); CREATE STREAM copy AS SELECT * FROM v;",
      streamsProperties: { "auto.offset.reset": "earliest" },
    });
    await until(async () => {
      const files = await Promise.all(
        [0, 1].map((number) => space.shell(`${name}-connect-${number}`, "cat /tmp/out || true")),
      );
      expect(files.join()).toContain("Brno");
    });
    const job = `CREATE TABLE a (n INT) WITH ('connector'='datagen', 'rows-per-second'='1');
      CREATE TABLE b (n INT) WITH ('connector'='blackhole'); INSERT INTO b SELECT n FROM a`;
    await inside(`BLUM_GATEWAY=${urlOf("sql")} blum sql --detach "${job}"`);

    const endpoints = space.find("podmonitor", name).spec.podMetricsEndpoints.slice(1);
    expect(endpoints.map(({ tlsConfig }: Manifest) => tlsConfig.serverName)).toEqual(
      serviceNames.toSorted().map((service) => new URL(urlOf(service)).hostname.replace("-balancer", "")),
    );
    const own: Record<string, string> = { connect: 'connector="out', sql: "job_name=", ksql: 'query="CSAS_COPY' };
    for (const service of serviceNames) {
      const url = `${urlOf(service)}/metrics`;
      await until(async () =>
        expect(await inside(`${curl("prometheus")} ${url}`)).toContain(own[service] ?? "blumfeld_service_healthy 1"),
      );
      await expect(inside(`curl -sS --fail --cacert /etc/blumfeld-tls/ca.crt ${url}`)).rejects.toThrow("401");
    }
    expect(
      await inside(`curl -sS --fail --cacert /etc/blumfeld-tls/ca.crt -u shop:secret ${urlOf("sql")}/metrics`),
    ).not.toContain("job_name=");
  });

  test("a rolling restart loses no acknowledged record, and the nodes take their machine's new zone", async () => {
    await machineShell("kubectl label node machine --overwrite topology.kubernetes.io/zone=zone-b");
    await expectNoLoss(
      (script) => client.shell(script),
      () => space.kubectl("rollout", "restart", `statefulset/${name}-broker`).then(() => space.rolledOut()),
    );
    expect((await inside("blum cluster nodes")).match(/zone-\w/g)).toEqual(Array(4).fill("zone-b"));
  });

  // A pod that is deleted takes its exit code with it, so the signal is sent from within.
  test("each service and a node end with the code 0 after SIGTERM", async () => {
    for (const part of [...serviceNames, "broker"]) {
      const pod = `${name}-${part}-0`;
      const status = (): Manifest => space.find("pod", pod).status.containerStatuses[0];
      const terminate = async (): Promise<number | undefined> => {
        const { restartCount } = status();
        await space.shell(pod, "(sleep 1; kill 1) &> /dev/null &");
        await until(() => expect(status().restartCount).toBeGreaterThan(restartCount));
        const exitCode = status().lastState.terminated?.exitCode;
        if (exitCode === undefined) await until(() => expect(status().ready).toBe(true));
        return exitCode;
      };
      // Kubernetes sometimes reports a restart without the end of the container before it.
      expect((await terminate()) ?? (await terminate()), pod).toBe(0);
    }
  });
});

test("a lower count drains and unregisters the last brokers, and they get replicas again after a higher one", async () => {
  const space = await namespaceOfTest("scaled");
  const settings = { "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2 };
  const scale = (count: number, hasBalancer = true): Promise<string> =>
    space.helm(chart, {
      nodes: { count, controllers: 1, settings },
      services: { console: { enabled: false }, registry: { enabled: false }, balancer: { enabled: hasBalancer } },
    });
  await scale(5);
  await space.rolledOut();
  const shell = (script: string) => space.shell(firstNode, script);
  const facts = async (): Promise<{ nodeId: number; rack: string; replicaCount: number }[]> =>
    JSON.parse(await shell("blum cluster nodes --json"));
  const used = async () => (await facts()).flatMap((one) => (one.replicaCount > 0 ? one.nodeId : [])).toSorted();
  await until(async () => expect(await shell("blum cluster moves")).toContain("mode advise"));
  await shell("blum topic create orders --partitions 5; seq 100 | blum produce orders");

  await shell("blum topic create wide --replication-factor 5");
  await expect(scale(3)).rejects.toThrow("pre-upgrade hooks failed");
  expect(await space.log(`job/${name}-drain`)).toContain("cannot be drained: wide-0 needs 5 brokers");
  // No cordon is left, or the second topic would be refused.
  await shell("blum topic create wide2 --replication-factor 5; blum topic delete wide wide2");

  await scale(3);
  expect(await used()).toEqual([1, 2, 3]);
  expect((await facts()).map(({ rack }) => rack)).toEqual(["machine", "machine", "machine"]);
  const read = await shell("blum consume orders --from beginning --count 100");
  expect(new Set(read.match(/^\d+$/gm)).size).toBe(100);

  // The balancer would lift the cordons too, but may be disabled.
  await scale(5, false);
  await space.rolledOut();
  const plan = await shell("blum cluster balance --sample 0 --yes");
  expect(await used(), plan).toEqual([1, 2, 3, 4, 5]);
});

test("one node without TLS and logins, with the default services", async () => {
  const space = await namespaceOfTest("small");
  await space.helm(chart, { nodes: { count: 1, controllers: 1 }, tls: { enabled: false }, auth: { enabled: false } });
  await space.rolledOut();
  expect(
    await space.shell(firstNode, "echo hello | blum produce a; blum consume a --group g --from beginning --count 1"),
  ).toContain("hello");
});

test("the manual's commands install the chart, enlarge its disks, and give Connect and SQL one key for secrets", async () => {
  const space = await namespaceOfTest("data");
  await tagImage(`registry.example/blumfeld:${version}`);
  expect(await machineShell(commands.helmInstall)).toContain(`exec ${firstNode} -c broker -- blum doctor`);
  await space.rolledOut();
  const shell = (script: string) => space.shell(firstNode, script);
  expect(await shell("blum doctor")).toContain("all 3 voters follow");

  const larger = { nodes: { storage: { size: "100Gi" } } };
  await expect(space.helm(chart, larger, "--reuse-values")).rejects.toThrow("updates to statefulset spec");
  await machineShell("helm rollback shop --namespace data");
  const { uid } = space.find("pod", firstNode).metadata;
  await machineShell(commands.largerDisks);
  expect(space.find("statefulset", `${name}-broker`).spec.volumeClaimTemplates[0].spec.resources.requests).toEqual({
    storage: "100Gi",
  });
  expect(space.find("pod", firstNode).metadata.uid).toBe(uid);

  await machineShell(commands.monitoring);
  expect(space.find("prometheusrule", name).spec).toEqual(parse(readFileSync(alertsFile, "utf8")));

  await machineShell(commands.secretsKey);
  const ingress = { enabled: true, host: "console.test" };
  const services = { connect: { enabled: true }, sql: { enabled: true }, console: { ingress } };
  await space.helm(chart, { services }, "--reuse-values");
  await space.rolledOut();
  await shell(`echo hidden | BLUM_CONNECT=https://${name}-connect.data.svc:8083 blum secret set payments`);
  const listed = await shell(`blum secret list --gateway https://${name}-sql.data.svc:8084`);
  expect(listed).toContain("payments");
  expect(listed).not.toMatch(/missing/i);

  // As an ingress controller passes a request on.
  const route = `--connect-to console.test:8080:${name}-console:8080`;
  const curl = `curl -sS --fail --cacert /etc/blumfeld-tls/ca.crt ${route} https://console.test:8080/metrics`;
  await expect(shell(curl)).rejects.toThrow("401");
  expect(await shell(`${curl} -u "admin:$(cat /etc/blumfeld-auth/admin)"`)).toContain("blumfeld_service_healthy");
});
