// npm run release: makes a version and its files. It commits, tags, pushes and publishes nothing.
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { auditNote, runAudit } from "./audit.ts";
import { packExecutables, planOf, type ReleaseFlags } from "./executables.ts";
import { changesSince, notesOf, sectionOf } from "./notes.ts";
import { checkVersion, setVersion, versionIn } from "./versions.ts";

const usage = `npm run release -- VERSION   sets the version, drafts its notes in CHANGELOG.md, and records what it offers
npm run release              builds the current version's files in dist/release/VERSION
  --target TARGET            only for this target, such as macos-arm64; can be repeated
  --executables DIRECTORY    takes the executables from there instead of building them in dist/executables
  --accept-advisory ID       releases despite this finding of npm audit, and says so in the notes; can be repeated
`;

const root = fileURLToPath(new URL("../..", import.meta.url));
const changelogFile = join(root, "CHANGELOG.md");
const changelog = (): string => (fs.existsSync(changelogFile) ? fs.readFileSync(changelogFile, "utf8") : "");
const output = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26, stdio: "pipe" });
const tool = (name: string, ...args: string[]): string =>
  output(process.execPath, "--import", "tsx", `tools/${name}/main.ts`, ...args);

function prepare(version: string): string {
  const current = versionIn(root);
  checkVersion(version, current, sectionOf(changelog(), current) !== null);
  // Each release has added a list of what it offers.
  const lists = "tools/surface/released";
  const since = output("git", "log", "-1", "--format=%H", "--diff-filter=A", "--", lists).trim();
  const earlier = fs.readdirSync(join(root, lists)).map((file) => fs.readFileSync(join(root, lists, file), "utf8"));
  const known = new Set(earlier.join("\n").split("\n"));
  const offered = tool("surface");
  const added = offered.split("\n").filter((line) => !known.has(line));
  const notes = notesOf(version, added, changesSince(root, since));
  setVersion(root, version);
  fs.writeFileSync(join(root, lists, `${version}.txt`), offered);
  fs.writeFileSync(changelogFile, `# Changes\n\n${notes}${changelog().replace(/^# Changes\n/, "")}`);
  return `The version is now ${version}. Edit its notes in CHANGELOG.md, run npm run format, commit, and run npm run release.\n`;
}

function checksNote(): string {
  const args = ["--import", "tsx", "testing/commands/ci/main.ts", "all", "--release", "--status"];
  return spawnSync(process.execPath, args, { cwd: root, stdio: "ignore" }).status === 0
    ? "This commit has passed .ci/run all --release."
    : "Do not distribute them until this commit has passed .ci/run all --release. It has not on this machine.";
}

function build(flags: ReleaseFlags, acceptedAdvisories: readonly string[]): string {
  const version = versionIn(root);
  const notes = sectionOf(changelog(), version);
  if (notes === null) throw new Error(`CHANGELOG.md has no notes for ${version}; first run npm run release -- VERSION`);
  const plan = planOf(flags);
  const audit = auditNote(runAudit(root), acceptedAdvisories);
  tool("surface", "--check");
  const target = join(root, "dist", "release", version);
  const work = join(target, "work");
  fs.rmSync(target, { recursive: true, force: true });
  tool("package", work);
  for (const name of fs.readdirSync(work).filter((each) => each.endsWith(".tgz")))
    fs.renameSync(join(work, name), join(target, name));
  if (flags.executables === undefined) tool("executable", ...plan.targets.flatMap((name) => ["--target", name]));
  packExecutables(plan, version, resolve(flags.executables ?? join(root, "dist", "executables")), target);
  const pack = (file: string, ...what: string[]): string => output("tar", "-czf", join(target, file), ...what);
  pack(`blumfeld-chart-${version}.tar.gz`, "-C", "deploy/helm", "blumfeld");
  pack(`blumfeld-deploy-${version}.tar.gz`, "deploy", "docs/grafana");
  fs.rmSync(work, { recursive: true });
  fs.writeFileSync(join(target, "NOTES.md"), `${notes.trimEnd()}\n\n${audit}\n`);
  const sumOf = (file: string): string =>
    createHash("sha256")
      .update(fs.readFileSync(join(target, file)))
      .digest("hex");
  const sums = fs
    .readdirSync(target)
    .sort()
    .map((file) => `${sumOf(file)}  ${file}\n`)
    .join("");
  fs.writeFileSync(join(target, "SHA256SUMS"), sums);
  return [
    `${sums}These files are in ${target}. Nothing was published.`,
    checksNote(),
    ...plan.omissions,
    audit,
    "",
  ].join("\n");
}

try {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: {
      target: { type: "string", multiple: true },
      executables: { type: "string" },
      "accept-advisory": { type: "string", multiple: true },
      help: { type: "boolean" },
    },
  });
  const [version] = positionals;
  if (values.help) process.stdout.write(usage);
  else if (version !== undefined && process.argv.length > 3) throw new Error(`too many arguments\n${usage}`);
  else if (output("git", "status", "--porcelain") !== "")
    throw new Error("the working tree has changes; commit or remove them first");
  else process.stdout.write(version === undefined ? build(values, values["accept-advisory"] ?? []) : prepare(version));
} catch (error) {
  const { message, stdout = "" } = error as Error & { stdout?: string };
  process.stderr.write(`release: ${message}\n${stdout}`);
  process.exitCode = 1;
}
