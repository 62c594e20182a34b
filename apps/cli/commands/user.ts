// `blum user`: manages users with SCRAM passwords. Reads a password from an environment variable or standard input, never from an argument, which other users
// of the machine could see.

import { isUtf8 } from "node:buffer";
import { rmSync } from "node:fs";
import type { ScramPassword } from "@blumfeld/client";
import { writePrivateFile } from "@blumfeld/host/disk";
import {
  bootstrapOf,
  type ConnectionFlags,
  securityPropertiesOf,
  withAdmin,
  withConnection,
} from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { inputOf } from "@blumfeld/terminal/records/streams";
import { Utf8Input } from "@blumfeld/terminal/records/text-input";
import { textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { typedPassword } from "../base/typed-password.ts";
import { type Login, loginFileText } from "../secure/login-file.ts";

const mechanisms = ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
const examples = `
Examples:
  blum user list
  blum user set alice                                     asks for the password
  blum user set alice < password.txt                      the first line is the password
  blum user set alice --login-file alice.properties       and writes a file for --command-config
  BLUM_PASSWORD=… blum user set alice --mechanism SCRAM-SHA-256
  blum user delete alice --mechanism SCRAM-SHA-512`;

type Mechanism = (typeof mechanisms)[number];

interface SetFlags extends ConnectionFlags {
  readonly mechanism: string;
  readonly iterations: string;
  readonly loginFile?: string;
}

export const passwordVariable = "BLUM_PASSWORD";

export function createUserCommand(io: CliIo): Command {
  const user = new Command("user").description("Manage users with SCRAM passwords.").addHelpText("after", examples);
  withConnection(user.command("list").description("list users and their mechanisms")).action((flags: ConnectionFlags) =>
    list(io, flags),
  );
  withConnection(
    user
      .command("set <name>")
      .description(
        `set a user's password: typed without echo, from $${passwordVariable}, or the first line of standard input`,
      ),
  )
    .option("--mechanism <name>", mechanisms.join(" or "), "SCRAM-SHA-512")
    .option("--iterations <count>", "the number of hash iterations: 4096 to 16384", "4096")
    .option("--login-file <file>", "write a new properties file with which the user's clients log in")
    .action((name: string, flags: SetFlags) => set(io, name, flags));
  withConnection(user.command("delete <name>").description("delete a user's password for one mechanism"))
    .option("--mechanism <name>", mechanisms.join(" or "), "SCRAM-SHA-512")
    .action((name: string, flags: SetFlags) => remove(io, name, flags));
  return user;
}

async function list(io: CliIo, flags: ConnectionFlags): Promise<void> {
  const users = await withAdmin(io, flags, (admin) => admin.describeUsers());
  const rows = users.flatMap(({ credentials, name }) => credentials.map((credential) => ({ name, ...credential })));
  report(io, flags, { users }, () =>
    textTable(
      [
        { title: "USER", cell: ({ name }) => name },
        { title: "MECHANISM", cell: ({ mechanism }) => mechanism },
        { title: "ITERATIONS", align: "right", cell: ({ iterations }) => iterations },
      ],
      rows,
    ),
  );
}

async function set(io: CliIo, name: string, flags: SetFlags): Promise<void> {
  const mechanism = mechanismOf(flags.mechanism);
  const iterations = parseWhole("--iterations", flags.iterations, 1);
  const password = { name, mechanism, iterations, password: await passwordFrom(io, name) } satisfies ScramPassword;
  const { loginFile } = flags;
  // The file comes first, so that a wrong path does not leave a changed password behind.
  if (loginFile !== undefined) writeLoginFile(io, flags, loginFile, password);
  try {
    const [altered] = await withAdmin(io, flags, (admin) => admin.setUserPasswords([password]));
    if (altered!.error !== null) throw altered!.error;
  } catch (error) {
    if (loginFile !== undefined) rmSync(loginFile);
    throw error;
  }
  const how = loginFile === undefined ? "" : `, for example by --command-config ${loginFile}`;
  report(
    io,
    flags,
    { name, mechanism, iterations, ...(loginFile !== undefined && { loginFile }) },
    () => `${name} can log in with ${mechanism} and the new password${how}\n`,
  );
}

function writeLoginFile(io: CliIo, flags: ConnectionFlags, path: string, login: Login): void {
  const text = loginFileText(bootstrapOf(io, flags), securityPropertiesOf(io, flags), login);
  try {
    writePrivateFile(path, text, { flag: "wx" });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new CliFailure(
      `--login-file ${path} ${code === "EEXIST" ? "exists" : `cannot be written: ${code}`}, so the password was not changed`,
      "name a new file in a folder that you may write to",
      exitCode.usage,
    );
  }
}

async function remove(io: CliIo, name: string, flags: SetFlags): Promise<void> {
  const mechanism = mechanismOf(flags.mechanism);
  const [altered] = await withAdmin(io, flags, (admin) => admin.deleteUserPasswords([{ name, mechanism }]));
  if (altered!.error !== null) throw altered!.error;
  report(io, flags, { name, mechanism }, () => `${name} can no longer log in with ${mechanism}\n`);
}

function mechanismOf(text: string): Mechanism {
  const mechanism = mechanisms.find((one) => one === text.toUpperCase());
  if (mechanism !== undefined) return mechanism;
  throw new CliFailure(
    `--mechanism ${text} does not exist`,
    `the mechanisms are ${mechanisms.join(" and ")}`,
    exitCode.usage,
  );
}

async function passwordFrom(io: CliIo, name: string): Promise<string> {
  const given = io.environment[passwordVariable];
  if (given !== undefined && given !== "") return given;
  const isTyped = io.input === undefined && process.stdin.isTTY === true;
  const password = isTyped ? await typedPassword(`Password of ${name}`) : await firstLine(inputOf(io));
  if (password !== "") return password;
  throw new CliFailure(
    "no password was given",
    `set ${passwordVariable}, or give it as the first line of standard input`,
    exitCode.usage,
  );
}

/** Reads the first line, which is the password. Accepts the encodings and line ends of all common editors. */
async function firstLine(source: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of new Utf8Input(source, undefined).read()) {
    chunks.push(chunk);
    if (chunk.includes(0x0a)) break;
  }
  const bytes = Buffer.concat(chunks);
  // The message must not contain the text, because it is the password.
  if (!isUtf8(bytes)) throw new CliFailure("the password is not encoded in UTF-8", "save its file as UTF-8");
  return bytes.toString().split(/\r?\n/)[0]!;
}
