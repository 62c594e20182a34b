// `blum secret`: stores passwords that connectors and SQL tables name as `${secret:NAME}`. Connect workers and SQL
// gateways share them, so the command can ask either.

import { ConnectCallError, ConnectClient } from "@blumfeld/connect/client";
import type { SecretFacts } from "@blumfeld/service";
import { type ConnectionFlags, withConnection } from "@blumfeld/terminal/connection/connection";
import { serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { inputOf } from "@blumfeld/terminal/records/streams";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { typedPassword } from "../base/typed-password.ts";
import { clientOf, type WorkerFlags, withWorker, workerAddress } from "../connect/worker-flags.ts";
import { missingKeyStep } from "../diagnosis/worker-facts.ts";
import { gatewayDefault, gatewayOf, gatewayVariable } from "../sql/gateway-address.ts";

const valueVariable = "BLUM_SECRET";
/** A service refuses more than 64 KiB. This only keeps an endless input out of the memory. */
const inputBytesMax = 256 * 1024;

const examples = `
Examples:
  blum secret set payments-db                 asks for the value, and does not show it
  blum secret set payments-tls < key.pem      takes all of standard input, without the last line break
  blum secret list

A connector names it as  database.password=\${secret:payments-db},  and a SQL table as  'password' = '\${secret:payments-db}'.
Only the work of its owner, and of a team whose prefix it has, can use it. No command shows it again.`;

type SecretFlags = ConnectionFlags & WorkerFlags & { readonly gateway?: string };

export function createSecretCommand(io: CliIo): Command {
  const secret = new Command("secret")
    .description("Stored secrets for connectors and SQL tables.")
    .addHelpText("after", examples);
  const sub = (usage: string, description: string): Command =>
    withWorker(withConnection(secret.command(usage).description(description))).option(
      "--gateway <url>",
      `a SQL gateway, in place of a worker ($${gatewayVariable}; default ${gatewayDefault})`,
    );
  sub("list", "list the secrets that you may use or change, without their values").action(
    async (flags: SecretFlags) => {
      const listed = (await call(io, flags, "GET", "/secrets")) as { secrets: SecretFacts[] };
      report(io, flags, listed, () => secretsTable(listed.secrets));
      const count = listed.secrets.filter(({ isKeyMissing }) => isKeyMissing).length;
      if (count > 0) throw new CliFailure(`the service lacks the key of ${count} of these secrets`, missingKeyStep);
    },
  );
  sub("set <name>", `store a value: typed without echo, from $${valueVariable}, or from standard input`).action(
    async (name: string, flags: SecretFlags) => {
      const facts = await call(io, flags, "PUT", pathOf(name), { value: await givenValue(io, name) });
      report(
        io,
        flags,
        facts as SecretFacts,
        () => `stored; refer to it as \${secret:${name}}. Running work gets a new value when it restarts\n`,
      );
    },
  );
  sub("delete <name>", "delete a secret; work that uses it fails").action(async (name: string, flags: SecretFlags) => {
    await call(io, flags, "DELETE", pathOf(name));
    report(io, flags, { name, deleted: true }, () => `the secret ${name} was deleted\n`);
  });
  return secret;
}

const pathOf = (name: string): string => `/secrets/${encodeURIComponent(name)}`;

/** Asks the worker. If no flag names a service and no worker responds, asks the gateway. */
async function call(io: CliIo, flags: SecretFlags, method: string, path: string, body?: unknown): Promise<unknown> {
  const gateway = async () => new ConnectClient(await gatewayOf(io, flags));
  const hasOnlyGateway =
    workerAddress(io, flags).origin === "default" && serviceAddress(io, flags, "sql").origin === "profile";
  const named = await (flags.gateway !== undefined || hasOnlyGateway ? gateway() : clientOf(io, flags));
  const isUnreachable = (error: unknown): boolean => error instanceof ConnectCallError && error.status === 0;
  try {
    return await named.call(method, path, body).catch(async (error: unknown) => {
      if (!isUnreachable(error) || (flags.gateway ?? flags.worker) !== undefined) throw error;
      return (await gateway()).call(method, path, body);
    });
  } catch (error) {
    if (!(error instanceof ConnectCallError)) throw error;
    if (!isUnreachable(error)) throw new CliFailure(error.message, error.status === 401 ? error.nextStep : null);
    const nextStep = "start one with `blum start --with connect`, or name one with --worker or --gateway";
    throw new CliFailure(error.message.replace("no Connect worker", "no Connect worker or SQL gateway"), nextStep);
  }
}

async function givenValue(io: CliIo, name: string): Promise<string> {
  const isTyped = io.input === undefined && process.stdin.isTTY === true;
  const value =
    io.environment[valueVariable] || (isTyped ? await typedPassword(`Value of ${name}`) : await wholeInput(io));
  if (value !== "") return value;
  throw new CliFailure("no value was given", `set ${valueVariable}, or give it on standard input`, exitCode.usage);
}

/** Accepts the encodings of common editors and shells. Bytes that are no text are refused, and never replaced. */
async function wholeInput(io: CliIo): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of inputOf(io)) {
    size += chunk.length;
    if (size > inputBytesMax)
      throw new CliFailure("the input is longer than a secret may be", "a secret has up to 64 KiB", exitCode.usage);
    chunks.push(chunk);
  }
  const bytes = Buffer.concat(chunks);
  const encoding = { fffe: "utf-16le", feff: "utf-16be" }[bytes.toString("hex", 0, 2)] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/\r?\n$|\r$/, "");
  } catch {
    throw new CliFailure("the input is not valid UTF-8", "encode a binary secret with base64 first", exitCode.usage);
  }
}

function secretsTable(secrets: readonly SecretFacts[]): string {
  if (secrets.length === 0) return "you have no secret; blum secret set stores one\n";
  return textTable(
    [
      { title: "SECRET", cell: ({ name }) => name },
      { title: "OWNER", cell: ({ owner }) => owner ?? "-" },
      { title: "CHANGED", cell: ({ changedMs }) => new Date(changedMs).toISOString() },
      { title: "BY", cell: ({ changedBy }) => changedBy ?? "-" },
      { title: "KEY", cell: ({ isKeyMissing, keyId }) => (isKeyMissing ? `${keyId} (missing)` : keyId) },
    ],
    secrets,
  );
}
