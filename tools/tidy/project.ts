// Lint rules for the whole project: the lock file, the README, and that every setting, error and metric is documented.
import type { Finding, SourceFile } from "./finding.ts";

export interface ProjectFacts {
  /** The names of all broker and topic settings. */
  readonly settingNames: readonly string[];
  /** The names of all errors that a broker may return. */
  readonly errorNames: readonly string[];
}

export function projectFindings(files: readonly SourceFile[], facts: ProjectFacts): Finding[] {
  const findFileText = (path: string): string | null => files.find((file) => file.path === path)?.text ?? null;
  return [
    ...lockFindings("package-lock.json", findFileText("package-lock.json")),
    ...files.flatMap(({ path, text }) => (path.endsWith("/package-lock.json") ? lockFindings(path, text) : [])),
    ...readmeFindings(findFileText("README.md")),
    ...documentedFindings(
      "docs/reference/configuration.md",
      findFileText("docs/reference/configuration.md"),
      "setting",
      facts.settingNames,
    ),
    ...documentedFindings(
      "docs/reference/errors.md",
      findFileText("docs/reference/errors.md"),
      "error",
      facts.errorNames,
    ),
    ...documentedFindings(
      "docs/reference/metrics.md",
      findFileText("docs/reference/metrics.md"),
      "metric",
      metricNames(files),
    ),
  ];
}

function lockFindings(file: string, text: string | null): Finding[] {
  if (text === null) return [{ file, line: 0, rule: "lock", message: "is missing: npm ci needs it" }];
  return text.split("\n").flatMap((line, index) =>
    /"resolved": "(https?|git|ssh)/.test(line)
      ? [
          {
            file,
            line: index + 1,
            rule: "lock",
            message:
              "names a registry's host; keep omit-lockfile-registry-resolved=true in .npmrc and make the file again",
          },
        ]
      : [],
  );
}

function readmeFindings(text: string | null): Finding[] {
  return ["npm ci && npm start", "npm ci && npm test"].flatMap((command) =>
    text?.includes(command)
      ? []
      : [{ file: "README.md", line: 0, rule: "readme", message: `lacks the command ${command}` }],
  );
}

function documentedFindings(file: string, text: string | null, what: string, names: readonly string[]): Finding[] {
  if (text === null)
    return names.length === 0
      ? []
      : [{ file, line: 0, rule: "documented", message: `is missing; it documents each ${what}` }];
  return names.flatMap((name) =>
    text.includes(`\`${name}\``)
      ? []
      : [{ file, line: 0, rule: "documented", message: `says nothing of the ${what} ${name}` }],
  );
}

/** The names of all metrics that shipped code registers. */
function metricNames(files: readonly SourceFile[]): string[] {
  const names = new Set<string>();
  for (const { path, text } of files) {
    if (
      !/^(core|host|broker|client|platform|apps)\/.*\.ts$/.test(path) ||
      /\.(test|golden|sim|fuzz|bench)\.ts$/.test(path)
    )
      continue;
    for (const [, name] of text.matchAll(/\.(?:counter|gauge|histogram|observedCounter)\(\s*"([a-z][a-z0-9_]*)"/g))
      names.add(name!);
  }
  return [...names].sort();
}
