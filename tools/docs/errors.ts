// Generates docs/reference/errors.md from the protocol's error table.

import { nextSteps } from "@blumfeld/client/base/next-steps.ts";
import { errorRows } from "@blumfeld/core/protocol";

export function errorsDocument(): string {
  const lines = errorRows.map(
    ({ code, name, retriable, message }) =>
      `| ${code} | \`${name}\` | ${retriable ? "yes" : "no"} | ${message.replaceAll("|", "\\|")} | ${nextSteps[name]} |`,
  );
  return `# Errors

Look up an error code here to see what it means and what to do. The codes and names are Kafka's, so every Kafka client
knows them. Clients retry a *retriable* error automatically, because it goes away by itself or after they refresh their
metadata. \`npm run codegen\` generates this page from the protocol's error table.

| code | name | retriable | meaning | what to do |
| --- | --- | --- | --- | --- |
${lines.join("\n")}
`;
}
