// Runs `blum start --with …` as a user does in a terminal, and learns everything from what it prints. Other `blum`
// commands get only the variables that it tells the user to export, so they never reach a broker that somebody else
// runs on a default port.
import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { StartedProcess } from "../started-process.ts";

/** The password that `blum user set` gives. */
export const newUsersPassword = "password-of-a-new-user";

const titles = {
  registry: "Schema Registry",
  catalog: "Iceberg catalog",
  connect: "Kafka Connect",
  rest: "REST Proxy",
  mqtt: "MQTT gateway",
  sql: "SQL gateway",
  ksql: "ksqlDB",
  console: "Web console",
} as const;
export type ServiceName = keyof typeof titles;

/** `Ctrl+C` is SIGINT to the process group, as a terminal sends it. The others go to the command's own process only. */
export type Ending = "Ctrl+C" | "SIGINT" | "SIGTERM" | "SIGKILL";

export interface StartedCommand {
  readonly pid: number;
  readonly bootstrap: string;
  /** The latest address that the command has printed for each service. */
  readonly urls: Readonly<Record<ServiceName, string>>;
  /** Standard output and standard error so far. */
  output(): string;
  /** Runs another `blum` command in the same folder. Resolves with its standard output, and rejects if it fails. */
  blum(...args: readonly string[]): Promise<string>;
  /**
   * The ids of the processes that hold locks in the command's folder: its brokers and services, by the lock files'
   * paths.
   */
  processes(): ReadonlyMap<string, number>;
  /**
   * Resolves with the command's exit code when its own process has ended. Does nothing more if it has ended already.
   */
  end(how: Ending): Promise<number | null>;
}

/**
 * Resolves when the command has said how to reach its services. `blum`: the path of the program. `args` must make it
 * choose free ports.
 */
export async function startCommand(blum: string, folder: string, args: readonly string[]): Promise<StartedCommand> {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("BLUM_")));
  env.BLUM_PASSWORD = newUsersPassword;
  env.XDG_CONFIG_HOME = join(folder, ".config");
  const urls = {} as Record<ServiceName, string>;
  let output = "";
  let bootstrap = "";
  const onLine = (line: string, stream: string): void => {
    output += `${line}\n`;
    if (stream !== "stdout") return;
    const [, title = "", address = ""] = /^(.*) ready on (\S+)/.exec(line) ?? [];
    if (title.startsWith("blumfeld")) bootstrap = address;
    for (const name of Object.keys(titles) as ServiceName[]) if (titles[name] === title) urls[name] = address;
    if (!line.startsWith("  export ")) return;
    for (const [, name, quoted, plain] of line.matchAll(/ (BLUM_\w+)=(?:'([^']*)'|(\S+))/g))
      env[name!] = quoted ?? plain;
  };
  const started = new StartedProcess(process.execPath, [blum, "start", ...args], {
    cwd: folder,
    env,
    detached: true,
    onLine,
  });
  await started.line((line) => line.startsWith("  export "));
  return {
    pid: started.pid,
    bootstrap,
    urls,
    output: () => output,
    blum: (...words) =>
      new Promise((resolve, reject) => {
        execFile(process.execPath, [blum, ...words], { cwd: folder, env }, (error, out) =>
          error === null
            ? resolve(out)
            : reject(new Error(`${error.message}${out}\nblum start has printed:\n${output}`)),
        );
      }),
    processes: () => new Map(lockHoldersIn(folder)),
    end(how) {
      if (how !== "Ctrl+C") return started.end(how);
      if (started.isRunning) process.kill(-started.pid, "SIGINT");
      return started.closed;
    },
  };
}

function* lockHoldersIn(folder: string): Generator<[string, number]> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    // The folders of partitions have no locks, and may vanish.
    if (entry.isDirectory() && !/^node_modules$|^(?!node-).*-\d+(\..*)?$|^[0-9a-f]{32}$/.test(entry.name))
      yield* lockHoldersIn(path);
    const pid = entry.name.endsWith(".lock") ? Number.parseInt(readFileSync(path, "latin1"), 10) : Number.NaN;
    if (pid > 0 && isAlive(pid)) yield [path, pid];
  }
}

/** Whether the process runs. One that has ended and only waits for its parent to notice does not. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return !existsSync("/proc/self") || !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, "latin1"));
  } catch {
    // Both calls throw if there is no such process.
    return false;
  }
}
