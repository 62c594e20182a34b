// npm run check -- examples [-- NAME…]: runs the programs of examples/ with a broker of their own and shows their
// output. The exit code is 1 if a program prints something unexpected. Some examples need other servers, such as
// PostgreSQL. If these are not installed, the example is left out. But if the command names the example, the servers
// are downloaded.
import { startBroker } from "blumfeld";
import { readCommandLine, refuseCommandLine } from "../../support/command-line.ts";
import { removeExamplesProject } from "./examples-project.ts";
import { exampleNames, exampleProperties, runExample } from "./run-example.ts";
import { exampleServers } from "./servers.ts";

const usage = `npm run check -- examples [NAME…]
Runs the named examples, or else all whose servers are on this machine. The names are:
${exampleNames.map((name) => `  ${name}\n`).join("")}`;
const wanted = readCommandLine(usage, { allowPositionals: true }).positionals;
const unknown = wanted.find((name) => !exampleNames.includes(name));
if (unknown !== undefined) refuseCommandLine(usage, `There is no example named ${unknown}.`);
const broker = await startBroker({ storage: "memory", port: 0, properties: exampleProperties });
for (const name of wanted.length === 0 ? exampleNames : wanted) {
  const plan = exampleServers[name];
  if (plan !== undefined && wanted.length === 0 && !(await plan.areHere())) {
    process.stdout.write(
      `\n${name}\n  left out: its servers are not on this machine. npm run check -- examples ${name} fetches them\n`,
    );
    continue;
  }
  await using servers = (await plan?.start()) ?? null;
  const { expected, printed } = await runExample(name, broker.bootstrap, servers?.env);
  process.stdout.write(`\n${name}\n${printed.replaceAll(/^(?=.)/gm, "  ")}`);
  if (printed === expected) continue;
  process.exitCode = 1;
  process.stdout.write(`  ✗ it should have printed\n${expected.replaceAll(/^(?=.)/gm, "  ")}`);
}
await broker.close();
await removeExamplesProject();
