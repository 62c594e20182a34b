// Reads the options of the programs behind `npm run`. --help and unknown options print the usage.
import { type ParseArgsConfig, parseArgs } from "node:util";

/** Like `parseArgs`, but prints the usage and ends the process for --help and for invalid options. */
export function readCommandLine<Config extends ParseArgsConfig>(
  usage: string,
  config: Config,
): ReturnType<typeof parseArgs<Config>> {
  if (process.argv.includes("--help")) {
    process.stdout.write(usage);
    process.exit(0);
  }
  try {
    return parseArgs(config);
  } catch (error) {
    refuseCommandLine(usage, (error as Error).message);
  }
}

export function refuseCommandLine(usage: string, reason: string): never {
  process.stderr.write(`${reason}\n\n${usage}`);
  process.exit(2);
}

/** The value of an option that takes an integer, or undefined if it is not given. Refuses any other text. */
export function wholeNumberOption(
  usage: string,
  name: string,
  text: string | undefined,
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  refuseCommandLine(usage, `--${name} ${text}: give an integer ${range}.`);
}
