// The options that `blum standby`, `blum backup` and `blum restore` share: the source, the topics and the backup's place.
import { existsSync, mkdirSync } from "node:fs";
import { dirname, resolve, sep } from "node:path";
import type { ClientOptions } from "@blumfeld/client";
import { errorMessage } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import { systemRandom } from "@blumfeld/host/process";
import { isSelected, type Selection } from "@blumfeld/standby/base";
import { type BackupStore, BucketStore, EncryptedStore, FolderStore } from "@blumfeld/standby/stores";
import { type ConnectionFlags, clientOptionsOf, commandConfig } from "@blumfeld/terminal/connection/connection";
import { collect } from "@blumfeld/terminal/connection/flags";
import { durationMsOf } from "@blumfeld/terminal/connection/place-options";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { passphraseOf } from "./passphrase.ts";

export interface SourceFlags extends ConnectionFlags {
  readonly from?: string;
  readonly fromConfig?: string;
  readonly fromProfile?: string;
}

export function withSource(command: Command, what: string): Command {
  return command
    .option("--from <host:port,…>", `brokers of ${what}`)
    .option("--from-config <file>", "a Java client's properties file with the login for that cluster")
    .option("--from-profile <name>", "that cluster's name in `blum profile`");
}

export const namesSource = ({ from, fromConfig, fromProfile }: SourceFlags): boolean =>
  (from ?? fromConfig ?? fromProfile) !== undefined;

/** The source never gets the login that the environment has for the standby. `address`: the default for --from. */
export function sourceOptionsOf(io: CliIo, flags: SourceFlags, address?: string): Promise<ClientOptions> {
  const { fromConfig, fromProfile, timeout } = flags;
  const bootstrap = flags.from ?? (fromProfile === undefined ? address : undefined);
  const environment = Object.fromEntries(
    Object.entries(io.environment).filter(([name]) => !/^BLUM_(BOOTSTRAP|COMMAND_CONFIG|PROFILE)$/.test(name)),
  );
  const sourceIo = { ...io, environment };
  const sourceFlags = {
    ...(bootstrap !== undefined && { bootstrap }),
    ...(fromConfig !== undefined && { commandConfig: fromConfig }),
    ...(fromProfile !== undefined && { profile: fromProfile }),
    ...(timeout !== undefined && { timeout }),
  };
  if (
    bootstrap === undefined &&
    fromProfile === undefined &&
    !(fromConfig && commandConfig(sourceIo, sourceFlags).has("bootstrap.servers"))
  )
    throw new CliFailure("the other cluster is not named", "add --from HOST:PORT", exitCode.usage);
  return clientOptionsOf(sourceIo, sourceFlags);
}

export interface KeyFileFlags {
  readonly secretsKeyFile?: string;
  readonly fromSecretsKeyFile?: string;
}

export function withKeyFiles(command: Command): Command {
  return command
    .option("--secrets-key-file <file>", "the secrets' key of the standby's services, if they are started on their own")
    .option("--from-secrets-key-file <file>", "that of the source's services");
}

export const keyFilesOf = (flags: KeyFileFlags) => ({ source: flags.fromSecretsKeyFile, target: flags.secretsKeyFile });

export interface SelectionFlags {
  readonly topics?: readonly string[];
  readonly exclude?: readonly string[];
}

export function withSelection(command: Command, defaultText = "all"): Command {
  return command
    .option("--topics <name,…>", `the topics, in whose names * stands for any text (default: ${defaultText})`, collect)
    .option("--exclude <name,…>", "topics to leave out, named in the same way", collect);
}

function patternsIn(flag: string, texts: readonly string[] = []): string[] {
  const patterns = texts.flatMap((text) => text.split(",")).map((pattern) => pattern.trim());
  const wrong = patterns.find((pattern) => !/^[\w.*-]+$/.test(pattern));
  if (wrong === undefined) return patterns;
  throw new CliFailure(
    `${flag} has "${wrong}", which cannot be the name of a topic`,
    `write it as ${flag} 'orders,shop-*'; regular expressions are not supported`,
    exitCode.usage,
  );
}

export function selectionOf(flags: SelectionFlags): Selection {
  const topics = patternsIn("--topics", flags.topics);
  const internal = topics.find((pattern) => !isSelected({ topics, excluded: [] }, pattern));
  if (internal !== undefined)
    throw new CliFailure(
      `--topics has ${internal}, but _standby, _balancer and topics that begin with __ belong to their cluster, and are never copied`,
      "remove it from --topics; keep your own records in a topic with another name",
      exitCode.usage,
    );
  return { topics, excluded: patternsIn("--exclude", flags.exclude) };
}

export interface StoreFlags {
  readonly passphraseFile?: string;
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3DefaultCredentials?: boolean;
}

export function storeAt(io: CliIo, place: string, flags: StoreFlags): BackupStore {
  const passphrase = passphraseOf(io.environment, flags.passphraseFile);
  const store = plainStoreAt(io, place, flags);
  return passphrase === null ? store : new EncryptedStore(store, passphrase, systemRandom);
}

const isFolder = (place: string): boolean => !/^\w\w+:\/\//.test(place) && place !== "";

/** The store creates only the last folder, so that a running backup notices a disk that has gone. */
export function createParentFolder(io: Pick<CliIo, "error">, place: string): void {
  const parent = dirname(resolve(place));
  if (!isFolder(place) || existsSync(parent)) return;
  try {
    mkdirSync(parent, { recursive: true });
  } catch (error) {
    throw new CliFailure(
      `the folder ${parent} cannot be created: ${errorMessage(error)}`,
      "mount its disk, or choose another place",
    );
  }
  io.error(
    `warning: the folder ${parent} was missing, and has been created; if its disk is not mounted, the backup is on the wrong one\n`,
  );
}

function plainStoreAt({ environment }: CliIo, place: string, flags: StoreFlags): BackupStore {
  if (isFolder(place)) return new FolderStore(new FileDisk(), resolve(place).replaceAll(sep, "/"));
  const [, bucket, path = ""] = /^s3:\/\/([\w.-]+)(?:\/(.*?))?\/*$/.exec(place) ?? [];
  if (bucket === undefined)
    throw new CliFailure(
      `"${place}" is not the place of a backup`,
      "name a folder, or s3://BUCKET/PREFIX",
      exitCode.usage,
    );
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = environment;
  const keys =
    accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) } : null;
  // Without keys, the S3 library asks an address of the machine's cloud for them. It may do that only on request.
  if (keys === null && flags.s3DefaultCredentials !== true)
    throw new CliFailure(
      `there are no keys for ${place}`,
      "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add --s3-default-credentials",
      exitCode.usage,
    );
  const endpoint = flags.s3Endpoint ?? (environment.AWS_ENDPOINT_URL_S3 || environment.AWS_ENDPOINT_URL || null);
  return new BucketStore({
    bucket,
    prefix: path === "" ? "" : `${path}/`,
    endpoint,
    region: flags.s3Region ?? (environment.AWS_REGION || "us-east-1"),
    credentials: flags.s3DefaultCredentials === true ? null : keys,
    isPathStyle: endpoint !== null,
  });
}

export async function withStoreAt<Result>(
  io: CliIo,
  place: string,
  flags: StoreFlags,
  work: (store: BackupStore) => Promise<Result>,
): Promise<Result> {
  const store = storeAt(io, place, flags);
  try {
    return await work(store);
  } finally {
    store.close();
  }
}

export function durationOption(flag: string, text: string, msMin: number, msMax: number, range: string): number {
  const ms = durationMsOf(text);
  if (ms !== null && ms >= msMin && ms <= msMax) return ms;
  throw new CliFailure(
    `${flag} ${text} is not a duration ${range}`,
    "write a number with one of the units ms, s, m, h, d and w",
    exitCode.usage,
  );
}
