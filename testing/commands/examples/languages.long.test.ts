// Follows each page of docs/apps/languages whose toolchain this machine has, and names the pages that it has not run.
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "vitest";
import { Reader } from "../../suites/tutorials/reader.ts";
import { cacheDir, inTurn, projectDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";

const pagesDir = join(projectDir, "docs/apps/languages");

/** For each page, a command that succeeds if its toolchain is installed. */
const toolchains: Readonly<Record<string, readonly [string, ...string[]]>> = {
  "java.md": ["mvn", "--version"],
  "spring-boot.md": ["mvn", "--version"],
  "python.md": ["python3", "-c", "import ensurepip"],
  "go.md": ["go", "version"],
  "dotnet.md": ["dotnet", "--version"],
};

const variables = {
  PATH: [join(projectDir, "bin"), process.env.PATH].join(delimiter),
  // The programs would prefer it to the page's broker.
  BOOTSTRAP_SERVERS: undefined,
  // Debian's Maven prints an escape sequence even without a terminal.
  MAVEN_OPTS: `${process.env.MAVEN_OPTS ?? ""} -Djansi.noreset=true -XX:TieredStopAtLevel=1`,
  // The tutorials' value keeps Python off the network, and pip needs its registry.
  PYTHONPATH: undefined,
  PIP_DISABLE_PIP_VERSION_CHECK: "1",
  // The reader has an XDG_CONFIG_HOME of its own, where Go would miss this machine's proxy.
  GOENV: process.env.GOENV ?? join(process.env.XDG_CONFIG_HOME ?? join(homedir(), ".config"), "go/env"),
  GOMODCACHE: join(cacheDir, "go-modules"),
  GOCACHE: join(cacheDir, "go-build"),
  GOFLAGS: "-modcacherw",
  DOTNET_CLI_TELEMETRY_OPTOUT: "1",
  DOTNET_NOLOGO: "1",
};

test.for(readdirSync(pagesDir))("docs/apps/languages/%s", { timeout: 1_200_000 }, async (page, { skip }) => {
  const toolchain = toolchains[page];
  if (toolchain === undefined) throw new Error(`${page} has no toolchain; add it to this file's table`);
  const [program, ...args] = toolchain;
  if ((await run(program, args)).code !== 0) {
    // The reporter only counts skipped tests.
    process.stderr.write(`not run: docs/apps/languages/${page}, because \`${toolchain.join(" ")}\` fails here\n`);
    skip();
  }
  await using reader = await Reader.begin({}, variables, mkdtempSync(join(tmpdir(), "blumfeld-language-")));
  const follow = (): Promise<void> => reader.followText(readFileSync(join(pagesDir, page), "utf8"));
  // Two Maven processes must not write to the same local repository.
  await (program === "mvn" ? inTurn("maven", follow) : follow());
});
