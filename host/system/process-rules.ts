// How Linux, macOS and Windows tell a process to stop, and how they name its environment variables.

export type Environment = Readonly<Record<string, string | undefined>>;

export interface ProcessRules {
  /** The signals that ask for a clean stop. A closed terminal is SIGHUP on every system, and Ctrl+Break is SIGBREAK. */
  readonly stopSignals: readonly NodeJS.Signals[];
  /** The signals that keys cause. The terminal sends them to every process in its foreground. */
  readonly keySignals: readonly NodeJS.Signals[];
  /** The signals that are meant for the command when this process runs one in its own place. */
  readonly commandSignals: readonly NodeJS.Signals[];
  /** Whether one process can send a signal to another. On Windows, the attempt ends the other process at once. */
  readonly canSendSignals: boolean;
  /** Whether `Path` and `PATH` are the same environment variable. */
  readonly variablesIgnoreCase: boolean;
}

const unix: ProcessRules = {
  stopSignals: ["SIGINT", "SIGTERM", "SIGHUP"],
  keySignals: ["SIGINT", "SIGQUIT"],
  commandSignals: ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR2"],
  canSendSignals: true,
  variablesIgnoreCase: false,
};

const windows: ProcessRules = {
  stopSignals: ["SIGINT", "SIGTERM", "SIGHUP", "SIGBREAK"],
  keySignals: ["SIGINT", "SIGBREAK"],
  commandSignals: ["SIGINT", "SIGHUP", "SIGBREAK"],
  canSendSignals: false,
  variablesIgnoreCase: true,
};

export function processRulesOf(platform: string = process.platform): ProcessRules {
  return platform === "win32" ? windows : unix;
}

/** The environment for a child process. A change to `undefined` removes the variable. */
export function environmentWith(inherited: Environment, changes: Environment, rules = processRulesOf()): Environment {
  const keyOf = (name: string): string => (rules.variablesIgnoreCase ? name.toUpperCase() : name);
  const changed = new Set(Object.keys(changes).map(keyOf));
  const kept = Object.entries(inherited).filter(([name]) => !changed.has(keyOf(name)));
  return { ...Object.fromEntries(kept), ...changes };
}
