// Tests `blum start --with echo`, bundled as the published command is: the service is a process beside the broker, is started again when it dies, and ends with
// the broker.

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { request } from "node:https";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Admin, adminOptionsFromProperties } from "@blumfeld/client";
import { parseProperties } from "@blumfeld/core/model/settings";
import { parseJaas } from "@blumfeld/core/security";
import { type BuildOptions, build } from "esbuild";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { StartedProcess } from "../../support/started-process.ts";

const root = join(fileURLToPath(import.meta.url), "..", "..", "..", "..");
// The bundle is written inside the project, so that it finds the packages that it does not contain.
mkdirSync(join(root, "node_modules"), { recursive: true });
const bundle = mkdtempSync(join(root, "node_modules", ".with-echo-"));
const folder = mkdtempSync(join(tmpdir(), "blumfeld-with-"));
let blum: StartedProcess | null = null;

beforeAll(async () => {
  const optionsFile = new URL("../../../tools/build/bundle-options.mjs", import.meta.url).href;
  const { bundleOptions } = (await import(optionsFile)) as { bundleOptions: BuildOptions };
  const entryPoints = { blum: join(root, "testing", "support", "service", "blum-with-echo.ts") };
  await build({ ...bundleOptions, absWorkingDir: root, entryPoints, outdir: bundle });
});
afterEach(() => blum?.signal("SIGKILL"));
afterAll(() => {
  for (const path of [bundle, folder]) rmSync(path, { recursive: true, force: true });
});

interface Line {
  readonly service?: string;
  readonly url?: string;
  readonly bootstrap?: string;
  readonly secureDirectory?: string;
}

function start(...args: readonly string[]) {
  const words = [join(bundle, "blum.mjs"), "start", "--listen", "127.0.0.1:0", "--json", ...args];
  const started = new StartedProcess(process.execPath, words, { cwd: folder });
  blum = started;
  let readCount = 0;
  /** Resolves with the next line in which the command says that something is ready. */
  const next = async (): Promise<Line> => {
    const wanted = readCount++;
    return JSON.parse(await started.line((_, index) => index === wanted));
  };
  return { errors: started.errors, ended: started.exited, next };
}

const isAlive = (id: number): boolean => {
  try {
    return process.kill(id, 0);
  } catch {
    return false;
  }
};
const processOf = async (url: string): Promise<number> =>
  ((await (await fetch(`${url}/process`)).json()) as { id: number }).id;

test("the service dies and comes back, the broker lives on, and one signal ends both", {
  timeout: 120_000,
}, async () => {
  const { ended, errors, next } = start("--memory", "--with", "all", "--set", "echo.echo.repeat=3");
  const { bootstrap } = await next();
  const first = await next();
  expect(first.service).toBe("echo");
  expect(await (await fetch(`${first.url}/echo`, { method: "POST", body: "1" })).json()).toEqual({
    body: 1,
    repeat: 3,
  });
  process.kill(await processOf(first.url!), "SIGKILL");
  const second = await next();
  expect(second.url).toBe(first.url);
  expect(errors.join("\n")).toContain("Echo ended by SIGKILL and starts again in 1000 ms");
  await using admin = new Admin({ bootstrapServers: bootstrap! });
  expect((await admin.describeCluster()).nodes).toHaveLength(1);
  const service = await processOf(second.url!);
  blum!.signal("SIGTERM");
  expect(await ended).toBe(0);
  expect(isAlive(service)).toBe(false);
});

test("the service ends when the broker is killed", { timeout: 60_000 }, async () => {
  const { next } = start("--memory", "--with", "echo");
  await next();
  const service = await processOf((await next()).url!);
  blum!.signal("SIGKILL");
  await expect.poll(() => isAlive(service), { timeout: 20_000 }).toBe(false);
});

test("a service that does not stop is killed after its shutdown.graceful.ms", async () => {
  const { ended, errors, next } = start("--memory", "--with", "echo", "--set", "echo.shutdown.graceful.ms=200");
  await next();
  const service = await processOf((await next()).url!);
  process.kill(service, "SIGSTOP");
  blum!.signal("SIGINT");
  expect(await ended).toBe(0);
  expect(isAlive(service)).toBe(false);
  await expect.poll(() => errors.join("\n")).toContain("has not stopped within echo.shutdown.graceful.ms=200");
});

test.each([
  [[], /Listening on this machine only: Echo.*--services-host 0\.0\.0\.0/],
  [["--services-host", "0.0.0.0"], /Open to other hosts, without a login: Echo/],
])("beside a broker on all addresses, with %j, the output says who can reach it", async (flags, said) => {
  const { errors, next } = start("--memory", "--listen", "0.0.0.0:0", "--with", "echo", ...flags);
  await next();
  await next();
  await expect.poll(() => errors.join("\n")).toMatch(said);
});

test("with --secure it is encrypted, and the cluster's users log in", async () => {
  const { next } = start("--secure", "--data", join(folder, "secured"), "--with", "echo");
  const { secureDirectory = "" } = await next();
  const { url } = await next();
  const pairs = new Map(
    parseProperties(readFileSync(join(secureDirectory, "app.properties"))).map((pair) => [pair.name, pair.value]),
  );
  const login = parseJaas(pairs.get("sasl.jaas.config")!);
  const password = "problem" in login ? "" : login.options.get("password");
  const statusWith = (auth: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const ca = readFileSync(join(secureDirectory, "ca.pem"));
      request(`${url}/who`, { auth, ca, agent: false }, (response) => resolve(response.resume().statusCode))
        .on("error", reject)
        .end();
    });
  expect(url).toMatch(/^https:/);
  expect(await statusWith(`app:${password}`)).toBe(200);
  expect(await statusWith("app:wrong")).toBe(401);
});

test("beside three brokers it knows all of them", async () => {
  const { ended, next } = start("--brokers", "3", "--data", join(folder, "three"), "--with", "echo");
  const { bootstrap } = await next();
  const { url } = await next();
  expect((await fetch(`${url}/lines`, { method: "POST", body: "one" })).status).toBe(201);
  await using admin = new Admin(adminOptionsFromProperties({ "bootstrap.servers": bootstrap! }).options);
  expect((await admin.listTopics()).map(({ name }) => name)).toContain("lines");
  blum!.signal("SIGTERM");
  expect(await ended).toBe(0);
});

test("what cannot start says why, and ends the command", { timeout: 60_000 }, async () => {
  const taken = createServer();
  await new Promise<void>((resolve) => void taken.listen(0, "127.0.0.1", resolve));
  const { port } = taken.address() as { port: number };
  const { ended, errors } = start("--memory", "--with", "echo", "--set", `echo.listeners=http://127.0.0.1:${port}`);
  expect(await ended).toBe(1);
  expect(errors.join("\n")).toMatch(new RegExp(`Echo could not start:[\\s\\S]*http://127.0.0.1:${port} is taken`));
  taken.close();
  const unknown = start("--memory", "--with", "echo,nothing");
  expect(await unknown.ended).toBe(2);
  expect(unknown.errors.join("\n")).toContain("--with nothing: this service does not exist");
});
