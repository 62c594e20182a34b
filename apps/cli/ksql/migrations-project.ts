// A project of migrations on disk: its properties file and its folder of SQL files.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { KsqlClientOptions } from "@blumfeld/ksql/client";
import { type MetadataOptions, type Migration, migrationsAmong, newFileName } from "@blumfeld/ksql/migrations";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { type ServiceAddress, serviceAddress } from "@blumfeld/terminal/connection/service-address";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { warn } from "../sql/run-statements.ts";
import { readProperties, serverOptionsOf } from "./connection.ts";

export interface MigrationFlags extends ConnectionFlags {
  readonly configFile?: string;
  readonly headers?: string;
  readonly all?: boolean;
  readonly next?: boolean;
  readonly until?: string;
  readonly version?: string;
  readonly dryRun?: boolean;
  readonly define?: readonly string[];
}

const propertiesName = "ksql-migrations.properties";
const urlSetting = "ksql.server.url";

/** The other settings, besides `ssl.*`, with their defaults. */
const defaults = {
  "ksql.migrations.dir.override": "",
  "ksql.migrations.stream.name": "MIGRATION_EVENTS",
  "ksql.migrations.table.name": "MIGRATION_SCHEMA_VERSIONS",
  "ksql.migrations.stream.topic.name": "",
  "ksql.migrations.table.topic.name": "",
  "ksql.migrations.topic.replicas": "1",
  "ksql.auth.basic.username": "",
  "ksql.auth.basic.password": "",
};

export class Project {
  readonly folder: string;
  readonly #io: CliIo;
  readonly #flags: MigrationFlags;
  readonly #path: string;
  readonly #settings: ReadonlyMap<string, string>;

  constructor(io: CliIo, flags: MigrationFlags) {
    const path = flags.configFile ?? propertiesName;
    if (!existsSync(path))
      throw new CliFailure(
        `there is no ${path}`,
        "name the project's file with -c, or run new-project",
        exitCode.usage,
      );
    this.#io = io;
    this.#flags = flags;
    this.#path = path;
    this.#settings = readProperties(path);
    for (const name of this.#settings.keys())
      if (name !== urlSetting && !Object.hasOwn(defaults, name) && !name.startsWith("ssl."))
        warn(io, `${path}: ${name} is not a setting of migrations, and has no effect`);
    this.folder = this.#setting("ksql.migrations.dir.override") || join(dirname(path), "migrations");
  }

  files(): Migration[] {
    const { misnamed, named } = migrationsAmong(readdirSync(this.folder));
    for (const name of misnamed) warn(this.#io, `${name} is ignored. Name it like V000001__Some_words.sql`);
    return named.map((each) => ({ ...each, bytes: readFileSync(join(this.folder, each.fileName)) }));
  }

  /** The project's server, unless `--profile` names one. */
  address(): ServiceAddress {
    const address = serviceAddress(this.#io, this.#flags, "ksql");
    if (this.#flags.profile !== undefined && address.origin === "profile") return address;
    const url = this.#settings.get(urlSetting)?.trim();
    if (!url)
      throw new CliFailure(`${this.#path} names no server`, `add ${urlSetting}=http://HOST:8088`, exitCode.usage);
    return { name: "ksql", url, origin: "environment" };
  }

  server(): KsqlClientOptions {
    const options = serverOptionsOf(this.#io, this.#flags, {
      url: this.address().url,
      user: this.#setting("ksql.auth.basic.username"),
      password: this.#settings.get("ksql.auth.basic.password"),
      settings: this.#settings,
    });
    const more = this.#flags.headers === undefined ? [] : [...readProperties(this.#flags.headers)];
    const headers = Object.fromEntries(more.map(([name, value]) => [name.toLowerCase(), value]));
    return { ...options, headers: { ...options.headers, ...headers } };
  }

  metadata(): MetadataOptions {
    const replicas = "ksql.migrations.topic.replicas";
    return {
      stream: this.#setting("ksql.migrations.stream.name"),
      table: this.#setting("ksql.migrations.table.name"),
      streamTopic: this.#setting("ksql.migrations.stream.topic.name") || null,
      tableTopic: this.#setting("ksql.migrations.table.topic.name") || null,
      replicas: parseWhole(replicas, this.#setting(replicas), 1),
      sleep: (ms) => sleep(systemTimers, ms),
    };
  }

  #setting(name: keyof typeof defaults): string {
    return this.#settings.get(name)?.trim() || defaults[name];
  }
}

export function newProject(io: CliIo, folder: string, url: string): void {
  serverOptionsOf(io, {}, { url, settings: new Map() });
  const path = join(folder, propertiesName);
  mkdirSync(join(folder, "migrations"), { recursive: true });
  if (existsSync(path)) return warn(io, `${path} exists already, and was not changed`);
  const others = [...Object.entries(defaults), ["ssl.truststore.location", ""], ["ssl.truststore.password", ""]];
  const comments = others.map(([name, value]) => `# ${name}=${value}\n`).join("");
  writeFileSync(path, `${urlSetting}=${url}\n\n# Other settings, with their defaults:\n${comments}`);
  io.out(`Created ${path}. Next, run initialize-metadata with -c ${path}\n`);
}

export function createFile(io: CliIo, description: string, flags: MigrationFlags): void {
  const project = new Project(io, flags);
  const version = flags.version === undefined ? undefined : parseWhole("--version", flags.version, 1);
  const path = join(project.folder, newFileName(project.files(), description, version));
  writeFileSync(path, "", { flag: "wx" });
  io.out(`Created ${path}\n`);
}
