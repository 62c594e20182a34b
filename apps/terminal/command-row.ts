// A row of the command table: what is known about a command of `blum` before its module is loaded.
import type { Command } from "commander";
import type { CliIo } from "./io.ts";

export interface CommandRow {
  readonly name: string;
  readonly summary: string;
  load(io: CliIo): Promise<Command>;
}

/** The help of a command lists the options that name the cluster under this heading, after its own. */
export const connectionHeading = "Connection options:";
