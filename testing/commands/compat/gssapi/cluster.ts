// Starts a Blumfeld node and an Apache Kafka node that log in to each other with Kerberos: brokers log in to the controller and to each other. Only the nodes'
// own principal may do what nodes do, so a topic with both replicas in sync proves that each node has recognised the other.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { MixedNodes } from "../mixed/nodes.ts";
import { projectDir } from "../runner/cache.ts";
import { type Check, parseChecks } from "../runner/checks.ts";
import { run } from "../runner/process.ts";
import type { Kdc } from "./kdc.ts";
import { programEnv } from "./program-env.ts";
import type { GssapiSpec, People } from "./spec.ts";

const programMsMax = 90_000;

export interface KerberosClusterOptions {
  /** Which node is both controller and broker: Blumfeld's ("ours") or Apache Kafka's. The other node is only a broker. */
  readonly controller: "ours" | "kafka";
  /** The command line that starts a Blumfeld node. */
  readonly command: string;
  readonly kdc: Kdc;
  readonly people: People;
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}

function propertiesBy(jaas: string): Record<string, string> {
  return {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "GSSAPI",
    "sasl.mechanism.inter.broker.protocol": "GSSAPI",
    "sasl.mechanism.controller.protocol": "GSSAPI",
    "sasl.kerberos.service.name": "kafka",
    "listener.name.plaintext.gssapi.sasl.jaas.config": jaas,
    "listener.name.controller.gssapi.sasl.jaas.config": jaas,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:kafka;User:alice",
  };
}

export async function runKerberosCluster(options: KerberosClusterOptions): Promise<Check[]> {
  const { command, controller, kdc, people, say, verbose } = options;
  const other = controller === "ours" ? "kafka" : "ours";
  const nodes = await MixedNodes.prepare(
    [
      { id: 1, make: controller, roles: "broker,controller" },
      { id: 2, make: other, roles: "broker" },
    ],
    {
      command,
      directory: join(kdc.folder, `controller-${controller}`),
      firstVoters: null,
      host: "localhost",
      needsLogin: true,
      properties: propertiesBy(people.brokerJaas),
      jvmArguments: [kdc.jvmArgument],
    },
  );
  const named = (check: Check): Check => ({ ...check, name: `a cluster, its controller ${controller}: ${check.name}` });
  try {
    await nodes.start([1, 2]);
    const spec: GssapiSpec = { ...people, bootstrap: nodes.bootstrapServers, port: 0, isKafka: false };
    const file = join(kdc.folder, `cluster-${controller}.json`);
    writeFileSync(file, JSON.stringify(spec));
    const tsx = join(projectDir, "node_modules", ".bin", "tsx");
    const program = [join(import.meta.dirname, "cluster-program.ts"), file];
    const result = await run(tsx, program, { env: await programEnv(kdc), deadlineMs: programMsMax });
    if (verbose) say(result.output);
    return parseChecks(result.output, result).map(named);
  } catch (error) {
    return [named({ name: "start", ok: false, why: String(error).replaceAll("\n", " ") })];
  } finally {
    if (verbose) for (const { id } of nodes.nodes) say(nodes.node(id).log().slice(-4000));
    await nodes.stopAll();
  }
}
