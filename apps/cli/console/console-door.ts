// The web console of `blum start`. Its port is open at once, but its process starts only when a browser first connects, and ends when nobody has used it for a
// while. So a console that nobody uses costs nothing.
import { Doorbell } from "@blumfeld/host/transport";
import type { CliIo } from "@blumfeld/terminal/io";
import type { ServiceFlags, ServiceProcess } from "../services/service-process.ts";
import type { ServiceProcesses } from "../services/service-processes.ts";
import { serviceTable } from "../services/service-table.ts";
import type { Surroundings } from "../services/surroundings.ts";

const host = "127.0.0.1";
const portDefault = 8080;

export interface ConsoleDoor {
  /** The console's address for a browser on this machine. */
  readonly url: string;
  stop(): Promise<void>;
  kill(): void;
}

/**
 * The console's process ends when nobody has used it for this long. The time is longer than the ten minutes for which the console remembers a planned change,
 * so that no plan is lost.
 */
const idleEndMs = 900_000;

/** The prefix of the console's settings in `blum start --set`. */
const consolePrefix = "console.";

/**
 * Opens the port of the web console, whose process starts when a browser first connects. `settings`: the user's settings for the console, as in `--set`.
 * `beside`: the services that were started beside the broker, which the console shows. Returns null if no port is free.
 */
export async function openConsoleDoor(
  io: CliIo,
  flags: Pick<ServiceFlags, "logLevel">,
  settings: readonly string[],
  surroundings: Surroundings,
  beside: ServiceProcesses | null,
): Promise<ConsoleDoor | null> {
  let started: ServiceProcess | null = null;
  const answer = async (port: number): Promise<void> => {
    const [{ ServiceProcess }] = await Promise.all([import("../services/service-process.ts"), beside?.whenStarted()]);
    const row = serviceTable.find(({ name }) => name === "console")!;
    started = new ServiceProcess(row, {
      // The console's address was already printed when the broker was ready, so print nothing more when the console's
      // process starts.
      io: Object.create(io, { out: { value: () => {} } }),
      flags: { logLevel: flags.logLevel, set: [`${consolePrefix}blumfeld.idle.end.ms=${idleEndMs}`, ...settings] },
      place: { host, ports: [port] },
      neighbours: () => beside?.neighboursOf(row) ?? {},
      onFinished() {
        started = null;
        void door?.hangAgain();
      },
    });
    await started.start(surroundings, null);
  };
  let door: Doorbell | null = null;
  const hung = await hang(surroundings.isAnyPort ? [0] : [portDefault, 0], answer);
  if (hung === null) return null;
  door = hung;
  return {
    url: `${schemeOf(surroundings)}://${surroundings.secureDirectory === null ? host : "localhost"}:${hung.port}`,
    async stop() {
      hung.close();
      await started?.stop();
    },
    kill() {
      hung.close();
      started?.kill();
    },
  };
}

const schemeOf = ({ secureDirectory }: Surroundings): string => (secureDirectory === null ? "http" : "https");

/** Listens on the first of these ports that is free. Returns null if none is. */
async function hang(ports: readonly number[], answer: (port: number) => Promise<void>): Promise<Doorbell | null> {
  for (const port of ports) {
    try {
      return await Doorbell.hang({ host, port, answer });
    } catch {
      // Another program listens on this port, so try the next one. Consoles of other projects often use the same port.
    }
  }
  return null;
}
