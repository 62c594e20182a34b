// use-installation.ts MAJOR: uses the package `blumfeld` of the current folder, which must happen on this version of Node
// and not as root. Prints one line.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { consolePageFiles } from "../../../tools/package/console-page.ts";
import { startCommand } from "../../support/service/started-command.ts";

assert.equal(process.versions.node.split(".")[0], process.argv[2]);
assert.notEqual(process.getuid?.(), 0);

const embedding = `import { startBroker } from "blumfeld";
const broker = await startBroker({ storage: "memory", port: 0 });
await broker.close();`;
execFileSync(process.execPath, ["--input-type=module", "-e", embedding]);

const command = resolve("node_modules/.bin/blum");
const { blum, end, urls } = await startCommand(command, process.cwd(), [
  "--listen",
  "0",
  "--with",
  "all",
  "--eager-services",
]);
try {
  assert.ok((await consolePageFiles(urls.console)).includes("text/javascript"), "the console's page names no script");
  writeFileSync("orders.txt", "three apples\n");
  await blum("topic", "create", "orders", "--partitions", "1");
  await blum("produce", "orders", "orders.txt");
  assert.equal(await blum("consume", "orders", "--exit"), "three apples\n");
  const version = (await blum("--version")).trim();
  process.stdout.write(`Blumfeld ${version} on Node ${process.versions.node} as user ${process.getuid?.()}\n`);
} finally {
  await end("SIGTERM");
}
