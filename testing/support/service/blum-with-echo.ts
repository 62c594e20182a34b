// The `blum` command with the echo service among its services, for tests of `blum start --with`.

import { createStartCommand } from "@blumfeld/cli/commands/start.ts";
import { createServiceCommand } from "@blumfeld/cli/services/service-command.ts";
import type { ServiceRow } from "@blumfeld/cli/services/service-table.ts";
import { printFailure } from "@blumfeld/terminal/failure";
import { processIo } from "@blumfeld/terminal/io";

const row: ServiceRow = {
  name: "echo",
  title: "Echo",
  load: async () => (await import("./echo-service.ts")).echoService,
};
const [name, ...args] = process.argv.slice(2);
const command = name === row.name ? createServiceCommand(processIo, row) : createStartCommand(processIo, [row]);
command.parseAsync(args, { from: "user" }).then(
  () => process.exit(0),
  (error: unknown) => {
    const { exitCode, message, nextStep } = printFailure(error);
    process.stderr.write(`blum: ${message}\n${nextStep === null ? "" : `      ${nextStep}\n`}`, () =>
      process.exit(exitCode),
    );
  },
);
