// Runs tansu, a broker in Rust that speaks Kafka's protocol, with its memory store. The benchmark compares Blumfeld with it. It is built from its published
// crate, which takes cargo many minutes the first time. A build that is interrupted continues from where it was.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cacheDir, cached, requireTool } from "./cache.ts";
import { type RunningBroker, runningBroker } from "./kafka.ts";
import { freePort, mustRun, startService } from "./process.ts";

const tansuVersion = "0.6.0";
const buildMsMax = 60 * 60_000;

async function tansuCommand(): Promise<string> {
  const install = ["install", "tansu", "--version", tansuVersion, "--locked", "--no-default-features"];
  const recipe = `cargo ${install.join(" ")} --features dynostore`;
  const dir = await cached(`tansu-${tansuVersion}`, recipe, async (target) => {
    await requireTool("cargo", ["--version"], "cargo builds tansu (https://rustup.rs)");
    // Compile in this folder and not in `target`, which is emptied when a build begins again. So an interrupted build can continue.
    const compiled = join(cacheDir, "tansu-build");
    const environment = { ...process.env, CARGO_TARGET_DIR: compiled };
    await mustRun("cargo", [...install, "--features", "dynostore", "--root", target], {
      deadlineMs: buildMsMax,
      env: environment,
    });
    rmSync(compiled, { recursive: true, force: true });
  });
  return join(dir, "bin", "tansu");
}

export async function startTansu(options: { readonly port?: number } = {}): Promise<RunningBroker> {
  const command = await tansuCommand();
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-tansu-"));
  const port = options.port ?? (await freePort());
  const logFile = join(workDir, "tansu.log");
  const url = `tcp://127.0.0.1:${port}`;
  const addresses = ["--listener-url", url, "--advertised-listener-url", url];
  const service = startService(command, ["broker", ...addresses, "--storage-engine", "memory://tansu/", "--silent"], {
    cwd: workDir,
    logFile,
  });
  return runningBroker({ service, port, dataDir: workDir, workDir, propertiesFile: "", logFile }, 30_000);
}
