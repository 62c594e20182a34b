// npm run check -- compat security: the names of its runs, and the runs of other projects' clients and tools against a broker that requires authentication.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { plainLoginModule } from "@blumfeld/core/security";
import { client as franzGo } from "../franz-go/client.ts";
import { client as kafkajs } from "../kafkajs/client.ts";
import { client as librdkafka } from "../librdkafka/client.ts";
import type { Target } from "../runner/broker.ts";
import { compatDir } from "../runner/cache.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import type { Program } from "../runner/client.ts";
import { javaProgram } from "../runner/java.ts";
import { npmProgram } from "../runner/npm.ts";
import { run } from "../runner/process.ts";
import type { ClientReport } from "../runner/report.ts";
import { authorizationRun, runAuthorization } from "./authorization.ts";
import { type Cell, cannot, cellsFor, oauthClients, topic } from "./cells.ts";
import { type Certificates, makeCertificates } from "./certificates.ts";
import { metricsRun, runMetrics } from "./metrics.ts";
import { administrator, type SecuredBroker, startSecuredBroker } from "./secured-broker.ts";

const toolsRun = "security-tools";
const programMsMax = 300_000;
const startMsMax = 20_000;
const javaFolders = ["security", "kafka-tools", "java"];

const clients: Readonly<Record<string, () => Promise<Program>>> = {
  java: () => javaProgram(javaFolders, "SecureClients"),
  librdkafka: async () => ({ ...(await librdkafka.prepare()), args: [join(compatDir, "librdkafka", "secure.py")] }),
  "franz-go": async () => ({ ...(await franzGo.prepare()), args: ["secure"] }),
  kafkajs: async () => {
    const program = await kafkajs.prepare();
    return { ...program, args: [join(dirname(program.args[0]!), "secure.mjs")] };
  },
};
const clientRuns = Object.keys(clients).map((name) => `security-${name}`);

export const securityRuns: readonly string[] = [authorizationRun, toolsRun, ...clientRuns, metricsRun];

export type SecurityOptions = { target: Target; verbose: boolean; keep: boolean; say: (line: string) => void };

/** Runs those security tests of `npm run check -- compat` whose names are given, such as `security-java`. Returns one report per test run. */
export async function runSecurity(names: ReadonlySet<string>, options: SecurityOptions): Promise<ClientReport[]> {
  const reports: ClientReport[] = [];
  if (names.has(authorizationRun)) reports.push(await runAuthorization(options));
  if ([toolsRun, ...clientRuns].some((name) => names.has(name))) reports.push(...(await runClients(names, options)));
  if (names.has(metricsRun)) reports.push(await runMetrics(options));
  return reports;
}

/** Starts the identity provider, which is npm's oidc-provider. Resolves with its address and process. */
async function startIdentityProvider(): Promise<{ address: string; process: ChildProcess }> {
  const dir = await npmProgram("security", { "oidc-provider": "9.17.0" });
  const args = [join(dir, "identity-provider.mjs"), JSON.stringify(oauthClients)];
  const provider = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  let errors = "";
  provider.stderr.on("data", (bytes) => {
    errors += bytes;
  });
  const port = await new Promise<string>((resolve, reject) => {
    const end = (): void => reject(new Error(`the identity provider did not start: ${errors.slice(-1000)}`));
    const timer = setTimeout(end, startMsMax);
    provider.once("exit", end);
    provider.stdout.once("data", (bytes) => {
      clearTimeout(timer);
      resolve(`${bytes}`.trim());
    });
  });
  return { address: `http://127.0.0.1:${port}`, process: provider };
}

type Bench = { secured: SecuredBroker; certificates: Certificates; identityProvider: string; workDir: string };

async function runClients(names: ReadonlySet<string>, options: SecurityOptions): Promise<ClientReport[]> {
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-compat-security-"));
  const certificates = await makeCertificates(workDir);
  const provider = await startIdentityProvider();
  const reports: ClientReport[] = [];
  try {
    const how = { dataDir: join(workDir, "data"), certificates, identityProvider: provider.address };
    const secured = await startSecuredBroker(options.target, how);
    const bench = { secured, certificates, identityProvider: provider.address, workDir };
    try {
      reports.push(await useTools(bench, options));
      if (!existsSync(join(workDir, "token"))) throw new Error("the tools left no delegation token for the clients");
      const [id, hmac] = readFileSync(join(workDir, "token"), "utf8").split(" ") as [string, string];
      const cells = cellsFor({ ...bench, token: { id, hmac } });
      for (const [client, prepare] of Object.entries(clients)) {
        if (names.has(`security-${client}`)) reports.push(await useClient(client, prepare, cells, workDir, options));
      }
      if (options.verbose) options.say(secured.broker.log().slice(-6000));
    } finally {
      await secured.broker.stop();
    }
  } catch (error) {
    const why = String(error).replaceAll("\n", " ").slice(0, 1000);
    options.say(`security: ${why}`);
    reports.push({ client: "security", outcomes: judge([{ name: "run", ok: false, why }], []), seconds: 0 });
  } finally {
    provider.process.kill();
    if (options.keep) options.say(`kept ${workDir}`);
    else rmSync(workDir, { recursive: true, force: true });
  }
  return reports;
}

/** Runs Kafka's tools against the secured broker. This happens in every run with clients, because the tools create the users with which the clients log in. */
async function useTools({ certificates, secured, workDir }: Bench, options: SecurityOptions): Promise<ClientReport> {
  const { password, username } = administrator;
  const commandConfig = join(workDir, "admin.properties");
  const settings = {
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": "PLAIN",
    "sasl.jaas.config": `${plainLoginModule} required username="${username}" password="${password}";`,
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": certificates.authority,
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(commandConfig, lines.join(""));
  const program = await javaProgram(javaFolders, "SecurityTools");
  return report(
    toolsRun,
    program,
    [secured.addressOf("SASL1_3"), commandConfig, join(workDir, "token"), topic],
    options,
  );
}

async function useClient(
  client: string,
  prepare: () => Promise<Program>,
  cells: readonly Cell[],
  workDir: string,
  options: SecurityOptions,
): Promise<ClientReport> {
  const file = join(workDir, `${client}.json`);
  const own = cells.filter((cell) => cannot(client, cell) === null);
  for (const cell of cells) {
    const why = cannot(client, cell);
    if (why !== null) options.say(`security-${client}: left out ${cell.name}: ${why}`);
  }
  writeFileSync(file, JSON.stringify(own));
  const made = await report(`security-${client}`, await prepare(), [file], options);
  const unheard = own.filter(({ name }) => !made.outcomes.some((outcome) => outcome.name === name));
  const silent = unheard.map(({ name }) => ({ name, ok: false, why: "the program did not report it" }));
  return { ...made, outcomes: [...made.outcomes, ...judge(silent, [])] };
}

async function report(
  name: string,
  program: Program,
  args: readonly string[],
  { say, verbose }: SecurityOptions,
): Promise<ClientReport> {
  const result = await run(program.command, [...program.args, ...args], {
    cwd: program.cwd,
    env: program.env ?? {},
    deadlineMs: programMsMax,
    onLine: (line) => void (verbose || line.startsWith("FAIL ") ? say(`${name}: ${line}`) : null),
  });
  const checks: Check[] = parseChecks(result.output, result);
  if (checks.some((check) => check.name === "end")) say(result.output.slice(-3000));
  const passed = checks.filter((check) => check.ok).length;
  say(`${name}: ${passed} of ${checks.length} ok, ${result.seconds.toFixed(1)} s`);
  return { client: name, outcomes: judge(checks, []), seconds: result.seconds };
}
