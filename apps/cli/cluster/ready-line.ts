// What `blum start` prints when clients can connect.
import { parse, relative } from "node:path";
import { version } from "@blumfeld/core/base";
import { colors } from "@blumfeld/terminal/colors";
import type { CliIo } from "@blumfeld/terminal/io";
import type { RunningBroker } from "blumfeld";
import { supervisedVariable } from "../base/supervised.ts";
import type { ConsoleDoor } from "../console/console-door.ts";
import { howToConnect } from "../secure/how-to-connect.ts";
import type { SecureFolder } from "../secure/secure-folder.ts";
import { containerAddresses } from "./container-addresses.ts";

interface Ready extends Pick<RunningBroker, "bootstrap" | "clusterId" | "dataDirectory" | "nodeId"> {
  readonly settings?: RunningBroker["settings"] | undefined;
  readonly metricsUrl?: string | null | undefined;
  /** Their number, if the command runs a process for each. */
  readonly brokers?: number;
  readonly registeredBrokers?: RunningBroker["registeredBrokers"];
}

export function announce(
  io: CliIo,
  flags: { readonly json?: boolean; readonly env?: boolean; readonly isKafkaScript?: boolean },
  ready: Ready,
  secure: SecureFolder | null,
  door: ConsoleDoor | null,
): void {
  const readyMs = Math.round(performance.now());
  const { bootstrap, brokers, clusterId, dataDirectory, metricsUrl } = ready;
  if (flags.json === true) {
    const registered = io.environment[supervisedVariable] === "1" ? ready.registeredBrokers?.() : undefined;
    const facts = { ready: true, bootstrap, readyMs, brokers, clusterId, dataDirectory, metricsUrl, version };
    io.out(`${JSON.stringify({ ...facts, secureDirectory: secure?.path, consoleUrl: door?.url, registered })}\n`);
    return;
  }
  const who = `${colors.bold("blumfeld")} ${version}${brokers === undefined ? "" : `: ${brokers} brokers`}`;
  const where = dataDirectory === null ? "in memory" : `data in ${shortPath(dataDirectory)}`;
  const metrics = metricsUrl == null ? "" : `, metrics at ${metricsUrl}`;
  const { addresses, advice } = containerAddresses(io.environment, ready.settings) ?? {
    addresses: [bootstrap],
    advice: "",
  };
  const on = addresses.map((address) => colors.green(address)).join(" and ");
  io.out(`${who} ready on ${on} in ${readyMs} ms (${where}${metrics})\n${advice}`);
  if (flags.env === true || flags.isKafkaScript === true) io.out(kafkaReadyLine(ready.nodeId));
  if (door !== null) io.out(`Look at it in a browser: ${colors.green(door.url)}\n`);
  if (secure !== null) io.out(howToConnect(shortPath(secure.path)));
}

/** Testcontainers and many scripts wait until the log has one of these phrases. */
const kafkaReadyLine = (nodeId: number): string =>
  `In the words of Kafka's log: Transitioning from RECOVERY to RUNNING; [KafkaRaftServer nodeId=${nodeId}] Kafka Server started; [KafkaServer id=${nodeId}] started (kafka.server.KafkaServer)\n`;

/** Returns the path relative to the working directory if it is inside that directory, otherwise unchanged. */
function shortPath(path: string): string {
  const near = relative(process.cwd(), path);
  if (near === "") return ".";
  // A service manager starts its processes in the root folder.
  return near.startsWith("..") || process.cwd() === parse(path).root ? path : near;
}
