// `blum profile`: stores clusters' addresses and logins under a name, so that nobody has to type them.

import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { decodeText } from "@blumfeld/core/base";
import { parseProperties } from "@blumfeld/core/model/settings";
import { bootstrapOf } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import {
  type Profile,
  profileOf,
  profilePath,
  readProfiles,
  writeProfiles,
} from "@blumfeld/terminal/connection/profile-file";
import { settingValue } from "@blumfeld/terminal/connection/units";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { inputOf } from "@blumfeld/terminal/records/streams";
import { textPairs, textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { shownValue } from "../profiles/hidden-secrets.ts";
import {
  type ServiceFlags,
  type ShownService,
  shownServices,
  withServiceOptions,
  withServices,
} from "../profiles/profile-services.ts";

interface CreateFlags extends ServiceFlags {
  readonly bootstrap?: string;
  readonly commandConfig?: string;
  readonly properties?: string;
  readonly property: readonly string[];
  readonly force?: boolean;
  readonly use?: boolean;
}

interface JsonFlag {
  readonly json?: boolean;
}

const examples = `
Examples:
  blum profile create prod --bootstrap kafka.example:9093 --properties client.properties
  blum profile update prod --registry https://registry.example --worker https://connect.example
  blum profile use prod                    from now on, where a command is told nothing else
  blum topic list --profile staging        once; BLUM_PROFILE does the same for a shell
  blum profile use --none

Profiles lie in ~/.config/blum/profiles.json (or $XDG_CONFIG_HOME), which only its owner may read. Passwords in them are never shown.
--bootstrap and --command-config go before a profile; a login is only sent to the address that it was kept with, unless --profile names it.`;

export function createProfileCommand(io: CliIo): Command {
  const profile = new Command("profile").description("Save the addresses and logins of clusters under names.");
  const creation = profile
    .command("create <name>")
    .description("Save a cluster under a name.")
    .option("-b, --bootstrap <host:port,…>", "brokers to connect to first")
    .option("--properties <file>", "a Java client's properties file, copied into the profile (- is standard input)")
    .option("--command-config <file>", "the same, but read from its own path at each use")
    .option("-X, --property <name=value>", "a setting by its Java name; may be repeated", collect, [])
    .option("--use", "use the profile from now on")
    .option("--force", "replace an existing profile")
    .action((name: string, flags: CreateFlags) => create(io, name, flags));
  withServiceOptions(creation);
  withServiceOptions(profile.command("update <name>"))
    .description("Name services in a profile; an empty URL removes one.")
    .action((name: string, flags: ServiceFlags) => update(io, name, flags));
  profile
    .command("use [name]")
    .description("Choose the profile that commands use by default.")
    .option("--none", "use none")
    .action((name: string | undefined, flags: { readonly none?: boolean }) => use(io, name, flags.none === true));
  profile
    .command("list")
    .description("All profiles.")
    .option("--json", "as JSON")
    .action((flags: JsonFlag) => list(io, flags));
  profile
    .command("show [name]")
    .description("Show a profile without its secrets (default: the one in use).")
    .option("--json", "as JSON")
    .action((name: string | undefined, flags: JsonFlag) => show(io, name, flags));
  profile
    .command("delete <name...>")
    .description("Forget profiles.")
    .action((names: string[]) => remove(io, names));
  return profile.addHelpText("after", examples);
}

async function create(io: CliIo, name: string, flags: CreateFlags): Promise<void> {
  if (!/^[\w][\w.-]*$/.test(name))
    throw new CliFailure(`${name} is not a valid profile name`, "use letters, digits, . _ and -", exitCode.usage);
  const all = readProfiles(io.environment);
  if (Object.hasOwn(all.profiles, name) && flags.force !== true)
    throw new CliFailure(`the profile ${name} already exists`, "--force replaces it", exitCode.usage);
  const text = await propertiesText(io, flags);
  const { bootstrap, commandConfig } = flags;
  const settings = new Map(parseProperties(text).map((pair) => [pair.name, pair.value]));
  if (bootstrap === undefined && commandConfig === undefined && !settings.has("bootstrap.servers"))
    throw new CliFailure(
      "a profile needs an address",
      "give --bootstrap HOST:PORT, or properties with bootstrap.servers",
      exitCode.usage,
    );
  if (commandConfig !== undefined) readFileSync(commandConfig);
  const profile: Profile = {
    ...(bootstrap === undefined ? {} : { bootstrap }),
    ...(text === "" ? {} : { properties: text }),
    ...(commandConfig === undefined ? {} : { commandConfig: resolve(commandConfig) }),
  };
  writeProfiles(io.environment, {
    current: flags.use === true ? name : all.current,
    profiles: { ...all.profiles, [name]: withServices(profile, flags) },
  });
  io.out(flags.use === true ? `created ${name}, in use from now on\n` : `created ${name}\n`);
}

function update(io: CliIo, name: string, flags: ServiceFlags): void {
  const all = readProfiles(io.environment);
  const profile = withServices(profileOf(all, name), flags);
  writeProfiles(io.environment, { ...all, profiles: { ...all.profiles, [name]: profile } });
  io.out(`updated ${name}\n`);
}

async function propertiesText(io: CliIo, { properties, property }: CreateFlags): Promise<string> {
  const parts: string[] = [];
  if (properties === "-") {
    const chunks: Uint8Array[] = [];
    for await (const chunk of inputOf(io)) chunks.push(chunk);
    parts.push(decodeText(Buffer.concat(chunks)));
  } else if (properties !== undefined) parts.push(decodeText(readFileSync(properties)));
  for (const text of property) {
    const at = text.indexOf("=");
    if (at < 1)
      throw new CliFailure(`-X ${shownName(text)} is not name=value`, "write it as -X name=value", exitCode.usage);
    const name = text.slice(0, at);
    parts.push(`${name}=${settingValue(name, text.slice(at + 1))}`);
  }
  return parts.map((part) => part.trimEnd()).join("\n");
}

/** Shows only the beginning of an unknown name, because it may be a misplaced password. */
function shownName(text: string): string {
  return text.length > 3 ? `${text.slice(0, 3)}…` : text;
}

function use(io: CliIo, name: string | undefined, isNone: boolean): void {
  if ((name === undefined) !== isNone)
    throw new CliFailure("name one profile, or --none", "blum profile list shows them", exitCode.usage);
  const all = readProfiles(io.environment);
  if (name !== undefined) profileOf(all, name);
  writeProfiles(io.environment, { ...all, current: name ?? null });
  io.out(name === undefined ? "no profile is in use\n" : `${name} is in use from now on\n`);
}

/** What may be shown of a profile: everything but passwords and other secrets. */
interface ProfileFacts {
  readonly name: string;
  readonly inUse: boolean;
  readonly bootstrap: string;
  readonly commandConfig: string | null;
  readonly properties: Readonly<Record<string, string>>;
  readonly services?: readonly ShownService[];
}

function factsOf(name: string, current: string | null, profile: Profile): ProfileFacts {
  const pairs = parseProperties(profile.properties ?? "");
  const bootstrap = profile.bootstrap ?? pairs.find((pair) => pair.name === "bootstrap.servers")?.value ?? "-";
  const properties = Object.fromEntries(pairs.map((pair) => [pair.name, shownValue(pair.name, pair.value)]));
  const services = shownServices(profile);
  return {
    name,
    inUse: name === current,
    bootstrap,
    commandConfig: profile.commandConfig ?? null,
    properties,
    ...(services.length > 0 && { services }),
  };
}

function list(io: CliIo, flags: JsonFlag): void {
  const { current, profiles } = readProfiles(io.environment);
  const rows = Object.entries(profiles).map(([name, profile]) => factsOf(name, current, profile));
  report(io, flags, { profiles: rows }, () =>
    textTable(
      [
        { title: "PROFILE", cell: ({ name }) => name },
        { title: "BOOTSTRAP", cell: ({ bootstrap }) => bootstrap },
        { title: "IN USE", cell: ({ name }) => (name === current ? "*" : "") },
      ],
      rows,
    ),
  );
}

function show(io: CliIo, given: string | undefined, flags: JsonFlag): void {
  const all = readProfiles(io.environment);
  const name = given ?? io.environment.BLUM_PROFILE ?? all.current;
  if (name === null) throw new CliFailure("no profile is in use", "name one: blum profile show NAME", exitCode.usage);
  const profile = profileOf(all, name);
  const facts = factsOf(name, all.current, profile);
  report(io, flags, facts, () =>
    textPairs([
      ["profile", name],
      ["bootstrap", facts.bootstrap],
      ...shownServices(profile).map(
        ({ isShared, service, url }) => [service, isShared ? `${url} (shared)` : url] as const,
      ),
      ...(profile.commandConfig === undefined ? [] : [["command-config", profile.commandConfig] as const]),
      ...parseProperties(profile.properties ?? "").map(
        (pair) => [pair.name, shownValue(pair.name, pair.value)] as const,
      ),
      ["kept in", profilePath(io.environment) ?? "-"],
    ]),
  );
}

function remove(io: CliIo, names: readonly string[]): void {
  const all = readProfiles(io.environment);
  for (const name of names) profileOf(all, name);
  const profiles = Object.fromEntries(Object.entries(all.profiles).filter(([name]) => !names.includes(name)));
  const current = all.current !== null && names.includes(all.current) ? null : all.current;
  writeProfiles(io.environment, { current, profiles });
  io.out(names.map((name) => `deleted ${name}\n`).join(""));
  const ofShell = io.environment.BLUM_PROFILE;
  if (ofShell) {
    if (names.includes(ofShell)) io.out(`BLUM_PROFILE still names ${ofShell}, so commands fail until you unset it\n`);
  } else if (current !== all.current) io.out(`no profile is in use, so commands now go to ${bootstrapOf(io, {})}\n`);
}
