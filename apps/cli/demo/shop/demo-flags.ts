// What `--demo` means for the other options of `blum start`.
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";

interface Flags {
  readonly config?: string;
  readonly data?: string;
  readonly env?: boolean;
  readonly memory?: boolean;
  readonly secure?: boolean;
  readonly brokers?: string;
  readonly with?: string;
  readonly console?: boolean;
  readonly logLevel: string;
  readonly set: readonly string[];
}

const settings = [
  "group.initial.rebalance.delay.ms=0",
  "group.streams.initial.rebalance.delay.ms=0",
  // Only closed segments are deleted or compacted. By default, the internal topics would grow for a week.
  "log.roll.ms=600000",
  "metadata.log.segment.ms=600000",
  "metadata.log.max.snapshot.interval.ms=600000",
  "metadata.max.retention.ms=3600000",
];

/** The demo keeps nothing unless --data names a directory, so that it never writes among the user's own topics. */
export function withDemo<Given extends Flags>(flags: Given, args: readonly string[] = process.argv): Given {
  const refused = (["config", "env", "secure"] as const).find((name) => flags[name] !== undefined);
  if (refused !== undefined)
    throw new CliFailure(`--demo cannot be combined with --${refused}`, "leave one of the two out", exitCode.usage);
  if (flags.brokers !== undefined && flags.data === undefined)
    throw new CliFailure("--demo with --brokers needs its own directory", "add --data demo-data", exitCode.usage);
  const services = ["registry", "connect", "sql", ...(flags.console === false ? [] : ["console"]), flags.with ?? []];
  return {
    ...flags,
    ...(flags.data === undefined && { memory: true }),
    // On a busy machine the demo's five processes warn of delays that are nothing to act on.
    ...(!args.some((arg) => /^--log-level(=|$)/.test(arg)) && { logLevel: "error" }),
    with: services.flat().join(),
    set: [...settings, ...flags.set],
  };
}
