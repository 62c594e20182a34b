// Generates docs/reference/compatibility.md: every API of Kafka 4.4 with its versions, and whether a handler serves it.
// The handlers' file names tell which APIs are served.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { apis } from "@blumfeld/core/protocol";

export function compatibilityDocument(root: string): string {
  const served = new Set<number>();
  const folders = [join(root, "broker", "handlers"), join(root, "broker", "controller", "handlers")];
  for (const name of folders.flatMap((folder) => readdirSync(folder))) {
    const match = /^(\d\d)-.+(?<!\.test)(?<!\.golden)\.ts$/.exec(name);
    if (match !== null) served.add(Number(match[1]));
  }
  const all = [...apis.values()];
  const lines = all.map((api) => {
    const versions = api.minVersion === api.maxVersion ? `${api.minVersion}` : `${api.minVersion}–${api.maxVersion}`;
    const unstable = api.latestStableVersion < api.maxVersion ? ` (${api.maxVersion} unstable)` : "";
    const where = api.listeners.join(", ");
    return `| ${api.key} | ${api.name} | ${versions}${unstable} | ${where} | ${served.has(api.key) ? "yes" : "no"} |`;
  });
  const count = all.filter((api) => served.has(api.key)).length;
  return `# Compatibility

Use this page to check which APIs and versions of Kafka's protocol a client can use.

\`npm run codegen\` generates this page from the protocol's declarations and the broker's handlers.

Blumfeld can encode and decode all ${all.length} APIs of Apache Kafka 4.4, in every version that 4.4 has. A node serves ${count} of these APIs. Its response to
ApiVersions lists only the APIs that it really serves. The versions that Kafka 4 has removed are not served here either, so a
client older than Kafka 2.1 (2018) gets the same response as from Kafka 4.

\`npm run check -- compat\` runs real clients against the broker, as \`testing/commands/compat/README.md\` describes.

| key | API | versions | listeners | served |
| --- | --- | --- | --- | --- |
${lines.join("\n")}
`;
}
