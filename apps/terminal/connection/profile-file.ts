// Reads and writes the profiles: named clusters with their addresses and logins. The file may contain passwords, so only its owner may read it. Prints nothing.

import { mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { renameFile, writePrivateFile } from "@blumfeld/host/disk";
import { CliFailure } from "../failure.ts";
import { exitCode } from "../io.ts";

export interface Profile {
  /** The brokers' addresses: `host:port,…`. */
  readonly bootstrap?: string;
  /** A Java client's properties as text. */
  readonly properties?: string;
  /** The path of a file with a Java client's properties. Commands read the file each time they use the profile. */
  readonly commandConfig?: string;
  /** The URLs of the cluster's services, by the names that `blum start --with` has for them. */
  readonly services?: Readonly<Record<string, string>>;
  /** The services that run on another cluster on purpose, such as one registry for several clusters. */
  readonly shared?: readonly string[];
}

export interface Profiles {
  /** The name of the profile that commands use if they get neither an address nor a profile. Null: none. */
  readonly current: string | null;
  readonly profiles: Readonly<Record<string, Profile>>;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** The path of the file with the profiles, according to the XDG Base Directory Specification. Null without a home directory. */
export function profilePath({ HOME, USERPROFILE, XDG_CONFIG_HOME }: Environment): string | null {
  // Windows has no HOME.
  const home = HOME || USERPROFILE;
  const folder = XDG_CONFIG_HOME || (home ? join(home, ".config") : null);
  return folder === null ? null : join(folder, "blum", "profiles.json");
}

const none: Profiles = { current: null, profiles: {} };

export function readProfiles(environment: Environment): Profiles {
  const path = profilePath(environment);
  if (path === null) return none;
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return none;
    throw error;
  }
  try {
    const read = JSON.parse(text) as Profiles;
    if (typeof read.profiles !== "object" || read.profiles === null) throw new Error("the file has no profiles");
    return { current: read.current ?? null, profiles: read.profiles };
  } catch (error) {
    // Do not show the JSON parser's message. It quotes the file's content, which may contain a password.
    const reason = error instanceof SyntaxError ? "the file is not valid JSON" : (error as Error).message;
    throw new CliFailure(`${path} cannot be used: ${reason}`, "correct or remove the file", exitCode.failed);
  }
}

/** Replaces the file with the profiles atomically. It is never readable by others, not even for a moment. */
export function writeProfiles(environment: Environment, profiles: Profiles): void {
  const path = profilePath(environment);
  if (path === null)
    throw new CliFailure("profiles cannot be stored: neither HOME nor XDG_CONFIG_HOME is set", "set one of them");
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const next = `${path}.${process.pid}`;
  writePrivateFile(next, `${JSON.stringify(profiles, null, 2)}\n`);
  renameFile(next, path);
}

export function profileOf(profiles: Profiles, name: string): Profile {
  const profile = Object.hasOwn(profiles.profiles, name) ? profiles.profiles[name] : undefined;
  if (profile !== undefined) return profile;
  const names = Object.keys(profiles.profiles);
  const nextStep =
    names.length === 0
      ? `create it: blum profile create ${name} --bootstrap HOST:PORT`
      : `the profiles are ${names.join(", ")}`;
  throw new CliFailure(`there is no profile ${name}`, nextStep, exitCode.usage);
}
