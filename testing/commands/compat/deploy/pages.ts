// The commands of the deployment's pages, which the tests run as they are written.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { projectDir } from "../runner/cache.ts";

const folder = join(projectDir, "docs/run/deployment");

const blocksOf = (page: string, language = "sh"): string[] =>
  Array.from(readFileSync(join(folder, page), "utf8").matchAll(/^ *```(\w+)\n(.*?)^ *```/gms))
    .filter(([, found]) => found === language)
    .map(([, , text]) => text!);

/** The page's block in this language that has these words. */
export function blockOf(page: string, words: string, language = "sh"): string {
  const block = blocksOf(page, language).find((text) => text.includes(words));
  if (block === undefined) throw new Error(`${page} has no ${language} block with "${words}"`);
  return block;
}

export const commands = {
  shortestRun: blockOf("README.md", "docker run"),
  firstRun: blockOf("docker.md", "KAFKA_CREATE_TOPICS"),
  otherPort: blockOf("docker.md", "auto:"),
  cluster: blockOf("docker.md", "compose.cluster.yaml up"),
  tags: blockOf("testcontainers.md", "docker build"),
  units: blockOf("systemd.md", "systemctl enable"),
  secondDisk: blockOf("systemd.md", "/disk2"),
  helmInstall: blockOf("kubernetes.md", "helm install"),
  secretsKey: blockOf("kubernetes.md", "secrets.key"),
  largerDisks: blockOf("kubernetes.md", "--cascade=orphan"),
  monitoring: blockOf("monitoring.md", "helm upgrade"),
  plainManifest: blockOf("kubernetes.md", "kubectl apply"),
} as const;

/** The blocks that no test has. release.long.test.ts makes a release in its own way. */
export const otherCommands = (): string[] =>
  readdirSync(folder)
    .flatMap((page) => blocksOf(page))
    .filter((block) => !Object.values(commands).includes(block) && !block.includes("npm run release"));
