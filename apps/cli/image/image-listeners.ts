// Completes the listeners as the images of Kafka do, and turns the settings of a broker with ZooKeeper into those of a
// node that is its own controller.
import { formatHostAndPort, parseListener } from "@blumfeld/core/model/settings";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";

type Pairs = Map<string, string>;

export const secureProtocol = /\b(SASL_PLAINTEXT|SASL_SSL|SSL)\b/;

const entriesOf = (list = ""): string[] => list.split(",").flatMap((entry) => entry.trim() || []);

/** The same listeners on `host`. An entry that is no listener stays, so that the settings' check names it. */
function onHost(list: string, host: string): string {
  const moved = entriesOf(list).map((entry) => {
    const listener = parseListener(entry);
    return listener === null ? entry : `${listener.listenerName}://${formatHostAndPort(host, listener.port)}`;
  });
  return moved.join(",");
}

/** Without `listeners`, the images listen on every address at the advertised ports. */
export function deriveListeners(pairs: Pairs): void {
  const advertised = pairs.get("advertised.listeners");
  if (advertised && !pairs.get("listeners")) pairs.set("listeners", onHost(advertised, "0.0.0.0"));
}

/** Adds what a single node needs if the variables describe only a broker: a controller on a loopback address. */
export function addOwnController(pairs: Pairs): void {
  const id = pairs.get("broker.id");
  if (id !== undefined && id !== "-1" && !pairs.has("node.id")) pairs.set("node.id", id);
  const listeners = pairs.get("listeners");
  const [name = "CONTROLLER"] = entriesOf(pairs.get("controller.listener.names"));
  if (!listeners || entriesOf(listeners).some((entry) => entry.startsWith(`${name}://`))) return;
  if (!pairs.get("advertised.listeners") && listeners.includes("://0.0.0.0:"))
    pairs.set("advertised.listeners", onHost(listeners, "auto"));
  pairs.set("listeners", [...entriesOf(listeners), `${name}://127.0.0.1:0`].join(","));
  const protocols = entriesOf(pairs.get("listener.security.protocol.map"));
  if (protocols.length === 0)
    protocols.push(...["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"].map((each) => `${each}:${each}`));
  if (!protocols.some((entry) => entry.startsWith(`${name}:`))) protocols.push(`${name}:PLAINTEXT`);
  pairs.set("listener.security.protocol.map", protocols.join(","));
}

/**
 * Removes ZooKeeper's settings, and returns a warning if there were any. Without roles, brokers that share a ZooKeeper
 * would each become a cluster of their own, so this throws if the settings show that there are several.
 */
export function removeZooKeeper(pairs: Pairs): string | null {
  const names = [...pairs.keys()].filter((name) => name.startsWith("zookeeper."));
  if (names.length === 0) return null;
  for (const name of names) pairs.delete(name);
  const ignored = `there is no ZooKeeper, so the variables for ${names.join(", ")} have no effect`;
  if (pairs.has("process.roles")) return ignored;
  const sign = signOfSeveralBrokers(pairs);
  if (sign === null)
    return `${ignored}. This node is a cluster of its own; several nodes need KAFKA_PROCESS_ROLES and KAFKA_CONTROLLER_QUORUM_VOTERS`;
  throw severalBrokers(sign, pairs);
}

/**
 * Refuses new brokers of a numbered series on weaker signs, since each would become its own cluster. Single brokers are
 * often called kafka1, and sometimes kafka0 or kafka-1; those say that one replica of the groups' offsets is enough.
 */
export function refuseFirstOfSeveral(pairs: Pairs, environment: CliIo["environment"]): void {
  const isSet = (name: string): boolean => Boolean(environment[`KAFKA_${name}`] || environment[`KAFKA_CFG_${name}`]);
  if (!isSet("ZOOKEEPER_CONNECT")) return;
  const first = isSet("OFFSETS_TOPIC_REPLICATION_FACTOR") ? /^[a-z_-]+[_-]0+$/i : /^[a-z_-]+(0+|[_-]0*1)$/i;
  const host = advertisedHosts(pairs).find((each) => first.test(each) || isLaterBroker(each, pairs, [-1, 0, 1]));
  if (host !== undefined) throw severalBrokers(signOfHost(host), pairs);
}

const signOfHost = (host: string): string => `the broker on the host ${host} seems to be one of several brokers`;

const advertisedHosts = (pairs: Pairs): string[] =>
  entriesOf(pairs.get("advertised.listeners")).flatMap((entry) => parseListener(entry)?.host ?? []);

function severalBrokers(sign: string, pairs: Pairs): CliFailure {
  return new CliFailure(
    `${sign}, and they cannot find each other through ZooKeeper`,
    `if it is the only one, remove its variables for ZooKeeper. Otherwise give each broker these variables, with its own id and the first broker's id and host name:\n${kraftLines(pairs)}`,
    exitCode.usage,
  );
}

function signOfSeveralBrokers(pairs: Pairs): string | null {
  const replicated = [...pairs].find(([name, value]) => name.endsWith(".replication.factor") && Number(value) > 1);
  if (replicated !== undefined) return `${replicated.join("=")} needs several brokers`;
  const numbered = advertisedHosts(pairs).find((host) => isLaterBroker(host, pairs, [-1, 0]));
  return numbered === undefined ? null : signOfHost(numbered);
}

/** The second broker of a file is usually called kafka2 or kafka-2. Its id differs from that number by one of `shifts`. */
function isLaterBroker(host: string, pairs: Pairs, shifts: readonly number[]): boolean {
  const id = Number(pairs.get("node.id") ?? pairs.get("broker.id") ?? -1);
  const number = Number(/^[a-z_-]+(\d+)$/i.exec(host)?.[1]);
  return number > 1 && (id === -1 || shifts.includes(id - number));
}

/** The lines of a compose file that make the first broker the controller of all. */
function kraftLines(pairs: Pairs): string {
  const completed = new Map(pairs);
  deriveListeners(completed);
  addOwnController(completed);
  const listeners = completed.get("listeners")?.replace(/,CONTROLLER:[^,]*$/, "") ?? "PLAINTEXT://:9092";
  const lines = [
    `KAFKA_NODE_ID: ${completed.get("node.id") ?? "ITS_OWN_ID"}`,
    "KAFKA_PROCESS_ROLES: broker    # the first broker: broker,controller",
    `KAFKA_LISTENERS: ${listeners}    # the first broker: add ,CONTROLLER://:29099`,
    `KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: ${completed.get("listener.security.protocol.map") ?? "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}`,
    "KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER",
    "KAFKA_CONTROLLER_QUORUM_VOTERS: FIRST_ID@FIRST_HOST:29099",
  ];
  return lines.map((line) => `    ${line}`).join("\n");
}

/** In lower case. */
export const controllerListenersOf = (pairs: ReadonlyMap<string, string>): string[] =>
  entriesOf(pairs.get("controller.listener.names")?.toLowerCase());

/** The node's own listeners and those of its controllers whose protocol matches, in lower case. */
export function listenersWith(pairs: ReadonlyMap<string, string>, protocol: RegExp): string[] {
  const protocols = new Map(
    entriesOf(pairs.get("listener.security.protocol.map")).map((entry) => {
      const [name = "", mapped = ""] = entry.toUpperCase().split(/\s*:\s*/);
      return [name, mapped];
    }),
  );
  const own = entriesOf(pairs.get("listeners")).flatMap((entry) => parseListener(entry)?.listenerName ?? []);
  const names = new Set(
    [...own, ...entriesOf(pairs.get("controller.listener.names"))].map((name) => name.toUpperCase()),
  );
  return [...names].filter((name) => protocol.test(protocols.get(name) ?? name)).map((name) => name.toLowerCase());
}
