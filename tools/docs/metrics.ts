// Generates docs/reference/metrics.md from the source files that create metrics, where names and descriptions are string literals.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

interface Metric {
  readonly name: string;
  readonly kind: string;
  readonly help: string;
}

const made = /\.(counter|gauge|histogram|observedCounter)\(\s*"([a-z][a-z0-9_]*)",\s*"((?:[^"\\]|\\.)*)"/g;

/** A connector's task reports its gauges as objects, whose description is a constant of the same file. */
const reported = /\bname: "(blumfeld_[a-z0-9_]+)", help(?:: (\w+))?,/g;

function metricsIn(text: string): Metric[] {
  const registered = [...text.matchAll(made)].map(([, kind, name, help]) => ({
    name: name!,
    kind: kind === "observedCounter" ? "counter" : kind!,
    help: help!,
  }));
  const gauges = [...text.matchAll(reported)].map(([, name, constant = "help"]) => {
    const help = new RegExp(`const ${constant} =\\s*"([^"]*)"`).exec(text)?.[1];
    if (help === undefined) throw new Error(`the description of the metric ${name} is not a constant string`);
    return { name: name!, kind: "gauge", help };
  });
  return [...registered, ...gauges];
}

export function metricsDocument(root: string): string {
  const metrics = new Map<string, Metric>();
  for (const layer of ["core", "host", "broker", "client", "platform", "apps"]) {
    let entries: { name: string; parentPath: string }[] = [];
    try {
      entries = readdirSync(join(root, layer), { recursive: true, withFileTypes: true });
    } catch {
      continue;
    }
    for (const { name, parentPath } of entries) {
      if (
        !name.endsWith(".ts") ||
        /\.(test|golden|sim|fuzz|bench)\.ts$/.test(name) ||
        parentPath.includes("node_modules")
      )
        continue;
      for (const metric of metricsIn(readFileSync(join(parentPath, name), "utf8"))) metrics.set(metric.name, metric);
    }
  }
  const lines = [...metrics.values()]
    .sort((left, right) => (left.name < right.name ? -1 : 1))
    .map(({ name, kind, help }) => `| \`${name}\` | ${kind} | ${help} |`);
  return `# Metrics

To monitor a broker with Prometheus, start it with \`blum start --metrics HOST:PORT\` and scrape \`/metrics\`. The same port
serves \`/health\`. Metrics with KMinion's names are served separately at \`/metrics/kminion\`, because most of them duplicate
others. For a broker inside a program, \`broker.metrics()\` returns the same text as \`/metrics\`.

Each service, such as the Schema Registry, has its own \`/metrics\`, with the service's metrics, the \`blumfeld_http_…\` metrics
and those of its process. \`npm run codegen\` generates this page from the source code.

| metric | kind | what it says |
| --- | --- | --- |
${lines.join("\n")}
`;
}
