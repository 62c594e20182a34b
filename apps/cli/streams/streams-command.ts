// `blum streams`: describes and steps through Kafka Streams programs that are written with `@blumfeld/streams`, and resets their applications.

import { withConnection } from "@blumfeld/terminal/connection/connection";
import { withYes } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { loadProgram } from "./load-program.ts";
import { type ResetFlags, resetApplication } from "./reset-application.ts";
import { type StepFlags, stepThrough } from "./step-session.ts";

const examples = `
Examples:
  blum streams describe topology.js                    its parts, processors, stores and topics
  blum consume orders payments -e --json > input.jsonl
  blum streams step topology.js --input input.jsonl    record by record, forwards and back, without a broker
  blum streams reset word-count                        what would be reset; --yes does it

The file exports the topology: export const topology = builder.build(). Its options for the test driver, such as default serdes, may be exported as \`options\`.`;

export function createStreamsCommand(io: CliIo): Command {
  const streams = new Command("streams")
    .description("Kafka Streams programs: show a topology, try it step by step, reset an application.")
    .addHelpText("after", examples);
  streams
    .command("describe <file>")
    .description("Show a topology's parts, processors, stores and topics.")
    .action(async (file: string) => {
      const { topology } = await loadProgram(file);
      io.out(String(topology.describe()));
    });
  streams
    .command("step <file>")
    .description("Process recorded records one by one, forwards and back.")
    .requiredOption("--input <file>", "records as `blum consume --json` prints them")
    .option("--all", "show all steps at once")
    .action((file: string, flags: StepFlags) => stepThrough(io, file, flags));
  withYes(withConnection(streams.command("reset <application-id>")))
    .description(
      "Let an application process its input again: reset its offsets, and delete its own topics with its state.",
    )
    .option(
      "--to <position>",
      "where it continues: beginning, end, an offset, -N (N before the end), or a time in UTC",
      "beginning",
    )
    .action((id: string, flags: ResetFlags) => resetApplication(io, id, flags));
  return streams;
}
