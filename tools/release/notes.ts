// The notes of a release: what users can newly rely on, and the changes to the parts that they use.
import { execFileSync } from "node:child_process";

const parts: Readonly<Record<string, readonly string[]>> = {
  Broker: ["core", "host", "broker", "apps/server"],
  "Clients and test kit": ["client", "platform/kafkajs", "apps/testkit"],
  "Schema Registry": ["platform/registry", "platform/schemas"],
  "Kafka Connect": ["platform/connect", "platform/connectors"],
  "Streams, SQL and ksqlDB": ["platform/streams", "platform/state", "platform/sql", "platform/ksql"],
  Lake: ["platform/iceberg", "platform/catalog", "platform/file-formats"],
  Balancer: ["platform/balancer"],
  "REST proxy, MQTT and all services": ["platform/rest-proxy", "platform/mqtt", "platform/service"],
  "Web console": ["apps/console"],
  "Command line": ["apps/cli", "apps/kafka-tools", "apps/operations", "apps/terminal"],
  Deployment: ["deploy"],
};
const notShipped = ["*.test.ts", "*.golden.ts", "*.sim.ts", "*.md", "*/test-support/*", "*/testdata/*"];

/** The subjects of the commits after `since` that change shipped files, each under the first part that it changes. */
export function changesSince(root: string, since: string): Map<string, string[]> {
  const seen = new Set<string>();
  const subjectsOf = (folders: readonly string[]): string[] => {
    const paths = [...folders, ...notShipped.map((pattern) => `:(exclude)${pattern}`)];
    const args = ["log", "--no-merges", "--reverse", "--format=%H %s", `${since}..HEAD`, "--", ...paths];
    const lines = execFileSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26 }).split("\n");
    return lines.filter((line) => line !== "" && !seen.has(line) && seen.add(line)).map((line) => line.slice(41));
  };
  return new Map(Object.entries(parts).map(([title, folders]) => [title, subjectsOf(folders)]));
}

const listed = { command: "New commands", setting: "New settings of brokers", metric: "New metrics" };

/** A section of CHANGELOG.md. `added`: the lines of `npm run surface` that no earlier release had. */
export function notesOf(version: string, added: readonly string[], changes: ReadonlyMap<string, string[]>): string {
  const news = Object.entries(listed).map(([kind, title]): [string, string[]] => {
    const lines = added.filter((line) => line.startsWith(`${kind} `)).map((line) => line.slice(kind.length + 1));
    const names =
      kind === "command"
        ? lines.filter((line) => /^[a-z][\w-]*( [a-z][\w-]*)*$/.test(line)).map((line) => `blum ${line}`)
        : lines;
    return [title, names.map((name) => `\`${name}\``)];
  });
  const sections = [...news, ...changes]
    .filter(([, lines]) => lines.length > 0)
    .map(([title, lines]) => `### ${title}\n\n${lines.map((line) => `- ${line}\n`).join("")}`);
  return [`## ${version}\n\nBefore you upgrade, read docs/run/upgrading.md.\n`, ...sections].join("\n");
}

/** The section of CHANGELOG.md for this version; null if there is none. */
export function sectionOf(changelog: string, version: string): string | null {
  return changelog.split(/^(?=## )/m).find((section) => section.startsWith(`## ${version}\n`)) ?? null;
}
