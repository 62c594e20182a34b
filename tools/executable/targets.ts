// The systems and processors for which a release has an executable.

export const targets = [
  "linux-x64",
  "linux-arm64",
  "macos-x64",
  "macos-arm64",
  "windows-x64",
  "windows-arm64",
] as const;

export type Target = (typeof targets)[number];

/** A system and a processor, as `process` names them. */
export interface Machine {
  readonly platform: string;
  readonly arch: string;
}

const platformsBySystem: Readonly<Record<string, string>> = { linux: "linux", macos: "darwin", windows: "win32" };

export function machineOf(target: Target): Machine {
  const [system, arch] = target.split("-");
  return { platform: platformsBySystem[system!]!, arch: arch! };
}

export const isSameMachine = (one: Machine, other: Machine): boolean =>
  one.platform === other.platform && one.arch === other.arch;

/** Throws if a release has no executable for the machine. */
export function targetOf(machine: Machine): Target {
  const found = targets.find((target) => isSameMachine(machineOf(target), machine));
  return found ?? parseTarget(`${machine.platform}-${machine.arch}`);
}

export function parseTarget(name: string): Target {
  const found = targets.find((target) => target === name);
  if (found === undefined) throw new Error(`${name} is not a target; the targets are ${targets.join(", ")}`);
  return found;
}

/** The name of a program's file on the machine. */
export const programFile = (name: string, { platform }: Machine): string =>
  platform === "win32" ? `${name}.exe` : name;

/** The name of the target's executable in dist/executables. */
export const executableFile = (target: Target): string => programFile(`blum-${target}`, machineOf(target));

/** The file with the licences of everything in an executable, which must be distributed with it. */
export const licensesFile = (executable: string): string => `${executable.replace(/\.exe$/, "")}.LICENSES.txt`;

/** Reads the values of the option --target. */
export const parseTargets = (names: readonly string[]): Target[] => [
  ...new Set(names.flatMap((name) => (name === "all" ? targets : parseTarget(name)))),
];
