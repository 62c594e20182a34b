// `blum console`: opens the web console for any Kafka cluster. It is the same service as the console that `blum start` offers for its own broker.

import type { CliIo } from "@blumfeld/terminal/io";
import { type Command, Option } from "commander";
import { createServiceCommand } from "../services/service-command.ts";
import type { ServiceRow } from "../services/service-table.ts";

const examples = `
Examples:
  blum console                                         for the broker on 127.0.0.1:9092
  blum console --bootstrap kafka1:9092                 for another cluster, Apache Kafka's too
  blum console --command-config admin.properties       with a login, and as this user
  blum console --read-only                             refuses every change
  blum console --set schema.registry.url=http://127.0.0.1:8081 --set blumfeld.connect.url=http://127.0.0.1:8083

It listens on this machine only. docs/start/console.md tells how to give it to others.`;

/**
 * Creates the command `blum console`, in which the word `start` may be left out. The environment variables
 * BLUM_REGISTRY, BLUM_CATALOG, BLUM_CONNECT, BLUM_GATEWAY and BLUM_KSQL, which other commands use too, name the
 * console's services.
 */
export function createConsoleCommand(io: CliIo, row: ServiceRow): Command {
  const switches = [{ option: new Option("--read-only", "refuse every change"), setting: "blumfeld.read.only" }];
  return createServiceCommand(io, row, { isStartDefault: true, readsVariables: true, examples, switches });
}
