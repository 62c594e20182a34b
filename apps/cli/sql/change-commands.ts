// `blum sql apply` and `blum sql skip`: their options. `blum sql` has `--gateway`, `--set` and `--json` too, and
// commander gives their values to it, so both commands read the options of their parent.
import { profileOption } from "@blumfeld/terminal/connection/connection";
import { withYes } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { gatewayDefault, gatewayVariable } from "./gateway-address.ts";

const applyExamples = `
Examples:
  blum sql apply jobs.sql --dry-run    show what would change
  blum sql apply jobs.sql              start, change and rebuild the jobs that differ from the file`;

const withGateway = (command: Command): Command =>
  command
    .option("--gateway <url>", `the SQL gateway ($${gatewayVariable}; default ${gatewayDefault})`)
    .addOption(profileOption())
    .option("--json", "print the result as JSON");

export const createApplyCommand = (io: CliIo): Command =>
  withGateway(new Command("apply"))
    .description("Bring the jobs of a SQL gateway to the definitions in a file, while they run.")
    .argument("<file>", "the script; - stands for standard input")
    .option("--dry-run", "show the plan, and change nothing")
    .option("-y, --yes", "also carry out a plan that has warnings")
    .addHelpText("after", applyExamples)
    .action(async (file: string, _: unknown, command: Command) => {
      await (await import("./run-apply.ts")).runApply(io, file, command.optsWithGlobals());
    });

export const createSkipCommand = (io: CliIo): Command =>
  withYes(withGateway(new Command("skip")))
    .description("Show the Kafka record at which a job fails and, with --yes, skip it.")
    .argument("<job>", "the id or the name of the job")
    .action(async (job: string, _: unknown, command: Command) => {
      await (await import("./run-skip.ts")).runSkip(io, job, command.optsWithGlobals());
    });
