// Every program of examples/ must compile against the installed tarballs, and print what its last comment says, also
// when it runs a second time on the same cluster. PostgreSQL and the S3 server are real. The search engine is a
// stand-in, because a real one needs a JVM; `npm run check -- examples` runs these programs with OpenSearch.

import type { RunningBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { examplesProject, removeExamplesProject } from "../../commands/examples/examples-project.ts";
import { exampleNames, exampleProperties, programNames, runExample } from "../../commands/examples/run-example.ts";
import { exampleServers } from "../../commands/examples/servers.ts";
import { SearchDouble } from "../../support/connect/search-double.ts";
import { installMsMax } from "../../support/installed-packages.ts";
import { installed, typeErrors } from "../../support/user-programs.ts";

let broker: RunningBroker;
beforeAll(async () => {
  const { startBroker } = installed(await examplesProject(), "blumfeld");
  broker = await startBroker({ storage: "memory", port: 0, properties: exampleProperties });
}, installMsMax);
afterAll(async () => {
  await broker.close();
  await removeExamplesProject();
});

test("the programs compile", { timeout: 600_000 }, async () => {
  const files = programNames.map((name) => `examples/${name}.ts`);
  const flags = ["--skipLibCheck", "--allowImportingTsExtensions", "--experimentalDecorators"];
  expect(await typeErrors(await examplesProject(), files, ...flags)).toEqual([]);
});

test.each(exampleNames)("%s", { timeout: 600_000 }, async (name) => {
  await using servers = (await exampleServers[name]?.start(SearchDouble.start)) ?? null;
  for (const run of ["first", "second"]) {
    const { expected, printed } = await runExample(name, broker.bootstrap, servers?.env);
    expect(`${run} run:\n${printed}`).toBe(`${run} run:\n${expected}`);
  }
});
