// Tests `blum start --secure`: clients can log in with the files that it creates, the files stay the same after a restart, and nobody can connect without a
// login.
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CliIo } from "@blumfeld/terminal/io";
import { type BlumRun, runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { afterAll, expect, test } from "vitest";
import { runBlum } from "../main.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-secure-"));
const data = join(folder, "data");
const files = `${data}-secure`;
afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface Started {
  readonly bootstrap: string;
  stop(): Promise<number>;
}

/** Runs `blum start --secure`. Resolves with the line that says that the node is ready. Rejects with the output if the start fails. */
function start(...args: string[]): Promise<Started> {
  return new Promise((resolve, reject) => {
    let stop: () => void = () => {};
    let error = "";
    const io: CliIo = {
      out: (text) =>
        resolve({
          bootstrap: JSON.parse(text).bootstrap,
          stop: () => {
            stop();
            return ended;
          },
        }),
      error: (text) => {
        error += text;
      },
      isTerminal: false,
      columnCount: 80,
      environment: {},
      onStopSignal(callback) {
        stop = () => callback("SIGTERM");
        return () => {};
      },
      exit: (code) => {
        throw new Error(`exit ${code}`);
      },
    };
    const ended = runBlum(["start", "--secure", "--json", "--listen", "127.0.0.1:0", "--data", data, ...args], io);
    ended.then((code) => reject(new Error(`ended with ${code}: ${error}`)));
  });
}

function blum(as: string, input: string, ...args: string[]): Promise<BlumRun> {
  return runBlumWith({ environment: { BLUM_COMMAND_CONFIG: join(files, `${as}.properties`) }, input }, ...args);
}

test("users, rights and certificates of the first start serve the second", { timeout: 90_000 }, async () => {
  const first = await start();
  expect(await blum("app", "", "topic", "create", "orders")).toMatchObject({ code: 0 });
  expect(await blum("app", "hello\n", "produce", "orders")).toMatchObject({ code: 0 });
  expect((await blum("app", "", "acl", "list")).error).toContain("CLUSTER_AUTHORIZATION_FAILED");
  expect(await blum("admin", "", "acl", "list")).toMatchObject({ code: 0, error: "" });
  const stranger = { environment: { BLUM_BOOTSTRAP: first.bootstrap } };
  expect((await runBlumWith(stranger, "topic", "list", "--timeout", "2")).code).toBe(1);
  expect(await first.stop()).toBe(0);

  const second = await start();
  expect((await blum("app", "", "consume", "orders", "--count", "1")).out).toBe("hello\n");
  expect(await second.stop()).toBe(0);

  const [broker, authority] = ["broker.pem", "ca.pem"].map((name) => {
    const [certificate] = /-----BEGIN CERTIFICATE.*END CERTIFICATE-----/s.exec(
      readFileSync(join(files, name), "utf8"),
    )!;
    return new X509Certificate(certificate);
  });
  expect(broker!.verify(authority!.publicKey)).toBe(true);
  expect(broker!.checkHost("localhost")).toBe("localhost");
  // Ask Git which of the folder's files it would add. It must be none.
  execFileSync("git", ["init", "--quiet", folder]);
  expect(execFileSync("git", ["ls-files", "--others", "--exclude-standard", files], { cwd: folder }).toString()).toBe(
    "",
  );
  for (const name of ["broker.pem", "ca-key.pem", "admin.properties", "app.librdkafka"])
    expect([name, statSync(join(files, name)).mode & 0o077]).toEqual([name, 0]);
});

test("data that began without logins are not put behind them", { timeout: 30_000 }, async () => {
  rmSync(files, { recursive: true, force: true });
  expect(existsSync(join(data, "meta.properties"))).toBe(true);
  await expect(start()).rejects.toThrow("the data directory was created without --secure");
  expect(existsSync(files)).toBe(false);
});
