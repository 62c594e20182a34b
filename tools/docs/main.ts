// Writes the generated documents. With --check it lists those that are not current instead. Part of `npm run codegen`.

import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { measuredDocuments } from "@blumfeld/testing/commands/bench/report/files.ts";
import { cliDocuments } from "./cli.ts";
import { compatibilityDocument } from "./compatibility.ts";
import { configurationDocument } from "./configuration.ts";
import { dashboardDocuments } from "./dashboards.ts";
import { errorsDocument } from "./errors.ts";
import { ksqlFunctionsDocument } from "./ksql-functions.ts";
import { metricsDocument } from "./metrics.ts";
import { requestFieldsDocument } from "./request-fields.ts";
import { servicesDocument } from "./services.ts";
import { sqlFunctionsDocument } from "./sql-functions.ts";
import { sqlOptionsDocument } from "./sql-options.ts";
import { storedStateDocument } from "./stored-state.ts";
import { testingReadme } from "./testing-map.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");
const docs = join(root, "docs");
const documents: Readonly<Record<string, string>> = {
  ...(await cliDocuments()),
  ...dashboardDocuments(),
  ...measuredDocuments(),
  "../testing/README.md": testingReadme(root),
  "reference/compatibility.md": compatibilityDocument(root),
  "reference/configuration.md": configurationDocument(),
  "reference/errors.md": errorsDocument(),
  "reference/ksql-functions.md": ksqlFunctionsDocument(),
  "reference/metrics.md": metricsDocument(root),
  "reference/request-fields.md": await requestFieldsDocument(),
  "reference/services.md": await servicesDocument(),
  "reference/sql-functions.md": sqlFunctionsDocument(),
  "reference/sql-options.md": await sqlOptionsDocument(),
  "reference/stored-state.md": storedStateDocument(root),
};

const wrong = Object.entries(documents).filter(([name, text]) => {
  const path = join(docs, name);
  return !existsSync(path) || readFileSync(path, "utf8") !== text;
});
const ofRemovedCommands = readdirSync(join(docs, "reference", "cli"))
  .map((file) => `reference/cli/${file}`)
  .filter((name) => !(name in documents));
const changed = [...wrong.map(([name]) => name), ...ofRemovedCommands];
if (process.argv.includes("--check")) {
  for (const name of changed) process.stdout.write(`${posix.join("docs", name)} is not current; run npm run codegen\n`);
  process.exitCode = changed.length === 0 ? 0 : 1;
} else {
  for (const [name, text] of wrong) writeFileSync(join(docs, name), text);
  for (const name of ofRemovedCommands) rmSync(join(docs, name));
  process.stdout.write(`docs: ${changed.length === 0 ? "all current" : changed.join(", ")}\n`);
}
