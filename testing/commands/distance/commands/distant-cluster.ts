// A broker that the commands reach only through a `DistantPeer`, and that an admin client reaches directly.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import { DistantPeer } from "../../../support/distant-peer.ts";
import { startJsonServer } from "../../../support/json-server.ts";
import { runBlumWith } from "../../../support/run-blum.ts";
import { startBlum } from "../../bench/age/broker-process.ts";
import { freePort } from "../../compat/runner/process.ts";

export type DistantCluster = Awaited<ReturnType<typeof startDistantCluster>>;

export async function startDistantCluster(roundTripMs: number) {
  const near = await freePort();
  const far = await freePort();
  const controller = await freePort();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-distance-"));
  const peer = await DistantPeer.start(far);
  const settings = [
    `listeners=NEAR://127.0.0.1:${near},FAR://127.0.0.1:${far},CONTROLLER://127.0.0.1:${controller}`,
    `advertised.listeners=NEAR://127.0.0.1:${near},FAR://127.0.0.1:${peer.port}`,
    "listener.security.protocol.map=NEAR:PLAINTEXT,FAR:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "controller.listener.names=CONTROLLER",
    "inter.broker.listener.name=NEAR",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
  ];
  const words = ["start", "--no-console", "--data", "data", ...settings.flatMap((one) => ["--set", one])];
  const broker = await startBlum(words, folder);
  // Without an address, a plan would look for the services at their default ports.
  const noServices = await startJsonServer(() => ({ status: 404, body: {} }));
  const environment = {
    ...Object.fromEntries(Object.values(calledServices).map(({ variable }) => [variable, noServices.url])),
    PASSWORD: "a-password-for-every-user",
  };
  const client = { bootstrapServers: `127.0.0.1:${near}` };
  const admin = new Admin(client);
  return {
    admin,
    client,
    /** Returns the file's path. */
    writeProject(content: object): string {
      const path = join(folder, "blum.yaml");
      writeFileSync(path, JSON.stringify(content));
      return path;
    },
    /** Runs a command from afar, and returns its sequential round trips. Throws unless it prints `expected`. */
    async roundTripsOf(args: readonly string[], expected: string): Promise<number> {
      const option = args[0]!.startsWith("kafka-") ? "--bootstrap-server" : "--bootstrap";
      peer.begin(roundTripMs);
      const { exitCode } = process;
      const { error, out } = await runBlumWith({ environment }, ...args, option, `127.0.0.1:${peer.port}`);
      // A plan with changes sets the exit code of this process.
      process.exitCode = exitCode;
      if (!out.includes(expected))
        throw new Error(`blum ${args.join(" ")} has not printed ${expected}:\n${error}${out}`);
      return peer.roundTrips;
    },
    async [Symbol.asyncDispose]() {
      peer[Symbol.dispose]();
      await Promise.all([admin.close(), noServices[Symbol.asyncDispose](), broker.end()]);
      rmSync(folder, { recursive: true });
    },
  };
}
