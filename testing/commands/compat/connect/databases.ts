// Starts PostgreSQL, MariaDB and MySQL with new data in temporary folders, on loopback. A test may kill them and start them again.
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createConnection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import mysql from "mysql2/promise";
import { fetchFromConda } from "../runner/conda.ts";
import { requireProgram } from "../runner/debian.ts";
import { freePort, mustRun, type Service, startService } from "../runner/process.ts";

/** All database servers require a password, so that tests can also try a wrong one. It has characters with a meaning in URLs. */
export const databasePassword = "s3cr&t%/?";
const startMsMax = 60_000;

export interface DatabaseServer extends AsyncDisposable {
  readonly port: number;
  /** Kills the database server without a warning, as when its machine fails. */
  kill(): Promise<void>;
  /** Starts the database server again with the data that it had. Resolves when it takes connections. */
  start(): Promise<void>;
}

const debianFolder = "/usr/lib/postgresql";

/** The newest PostgreSQL, from conda-forge, because Debian has an older one. Returns the folder of its programs, for BLUMFELD_POSTGRESQL_BIN. */
export const fetchPostgresql = (): Promise<string> => fetchFromConda("postgresql", "postgresql=18");

/** Debian keeps PostgreSQL's programs in a folder for each version. The environment variable BLUMFELD_POSTGRESQL_BIN names another folder. */
export function postgresqlProgram(name: string): string {
  const chosen = process.env.BLUMFELD_POSTGRESQL_BIN;
  if (chosen !== undefined) return join(chosen, name);
  try {
    const versions = readdirSync(debianFolder).sort((one, other) => Number(other) - Number(one));
    return versions.length === 0 ? name : join(debianFolder, versions[0]!, "bin", name);
  } catch {
    // On systems other than Debian, PostgreSQL's programs are on the PATH.
    return name;
  }
}
const mariadbProgram = "/usr/sbin/mariadbd";

export const requirePostgresql = (): Promise<void> =>
  requireProgram(postgresqlProgram("postgres"), ["--version"], "postgresql");
export const requireMariadb = (): Promise<void> => requireProgram(mariadbProgram, ["--version"], "mariadb-server");

/**
 * PostgreSQL and MariaDB refuse to run as root. So if this process is root, it gives the server's folder to `user`, and returns the beginning of a command line
 * that runs the server as `user`.
 */
async function asUser(user: string, folder: string): Promise<string[]> {
  if (process.getuid?.() !== 0) return [];
  const id = async (flag: string): Promise<number> => Number(await mustRun("id", [flag, user]));
  chownSync(folder, await id("-u"), await id("-g"));
  return ["setpriv", `--reuid=${user}`, `--regid=${user}`, "--clear-groups"];
}

interface Plan {
  /** Whether a server that listens also accepts logins. Default: it does. */
  readonly isReady?: () => boolean;
  readonly folder: string;
  readonly port: number;
  readonly command: readonly string[];
}

async function startServer({ command, folder, isReady = () => true, port }: Plan): Promise<DatabaseServer> {
  let service: Service | null = null;
  const logFile = join(folder, "server.log");
  const start = async (): Promise<void> => {
    const deadlineMs = performance.now() + startMsMax;
    while (!((await isOpen(port)) && isReady())) {
      // Starts the database server again if it has ended. After a kill, a new server may refuse to start until all processes of the old one have ended.
      if (service === null || service.exitCode() !== undefined)
        service = startService(command[0]!, command.slice(1), { logFile });
      if (performance.now() > deadlineMs)
        throw new Error(`no server on ${port}: ${readFileSync(logFile, "utf8").slice(-2000)}`);
      await delay(100);
    }
  };
  const kill = async (): Promise<void> => {
    await service?.kill();
    service = null;
  };
  await start();
  return {
    port,
    start,
    kill,
    async [Symbol.asyncDispose]() {
      await kill();
      rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
    },
  };
}

/** Whether something listens on a port of this machine, or on a socket in the file system. */
function isOpen(place: number | string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection(typeof place === "string" ? { path: place } : { port: place, host: "127.0.0.1" });
    const end = (answer: boolean): void => {
      socket.destroy();
      resolve(answer);
    };
    socket.once("connect", () => end(true));
    socket.once("error", () => end(false));
  });
}

/**
 * Starts a PostgreSQL server. Its user and its database are both called `postgres`. `settings` are the server's, such as `wal_level=logical`. Connections over
 * TCP need the password, those over the socket in the server's folder do not. `programs`: the folder of another version's programs.
 */
export async function startPostgresql(settings: readonly string[] = [], programs?: string): Promise<DatabaseServer> {
  const program = (name: string): string => (programs === undefined ? postgresqlProgram(name) : join(programs, name));
  await requirePostgresql();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-postgresql-"));
  const passwordFile = join(folder, "password");
  writeFileSync(passwordFile, `${databasePassword}\n`);
  const user = await asUser("postgres", folder);
  const data = join(folder, "data");
  const make = [program("initdb"), "-D", data, "-U", "postgres", "-E", "UTF8"];
  const logins = ["--auth-host=scram-sha-256", "--auth-local=trust"];
  const [command, ...args] = [...user, ...make, ...logins, `--pwfile=${passwordFile}`, "--no-sync"];
  await mustRun(command!, args);
  const port = await freePort();
  const serve = [program("postgres"), "-D", data, "-p", `${port}`, "-k", folder];
  // A server that is killed would leave its shared memory in /dev/shm. With mmap, that lies in its own folder.
  const fixed = ["listen_addresses=127.0.0.1", "dynamic_shared_memory_type=mmap"];
  const options = [...fixed, ...settings].flatMap((setting) => ["-c", setting]);
  // PostgreSQL listens while it is still starting up. The last line of this file has its state.
  const state = join(data, "postmaster.pid");
  const isReady = (): boolean => existsSync(state) && /^(ready|standby)/m.test(readFileSync(state, "utf8"));
  return startServer({ folder, port, isReady, command: [...user, ...serve, ...options] });
}

/** Starts a MariaDB server with the user `blumfeld` and the database `test`. `options`: further options of the server. */
export async function startMariadb(options: readonly string[] = []): Promise<DatabaseServer> {
  await requireMariadb();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-mariadb-"));
  const user = await asUser("mysql", folder);
  const data = `--datadir=${join(folder, "data")}`;
  // A server that starts deletes all temporary tables in its `tmpdir`, also those of other servers.
  const temporary = `--tmpdir=${folder}`;
  const rootLogin = "--auth-root-authentication-method=normal";
  const [command, ...args] = [...user, "mariadb-install-db", "--no-defaults", data, temporary, rootLogin];
  await mustRun(command!, args);
  return startMysqlLike(folder, [
    ...user,
    mariadbProgram,
    "--no-defaults",
    data,
    temporary,
    "--skip-name-resolve",
    ...options,
  ]);
}

/** MySQL's server from conda-forge, because Debian has only MariaDB's. */
export const fetchMysql = async (): Promise<string> =>
  join(await fetchFromConda("mysql", "mysql-server=9.6"), "mysqld");

/** Starts a MySQL server with the user `blumfeld` and the database `test`. `options`: further options of the server. */
export async function startMysql(options: readonly string[] = []): Promise<DatabaseServer> {
  const mysqld = await fetchMysql();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-mysql-"));
  // Unlike MariaDB, MySQL starts as any user, and even as root if `--user=root` says so.
  const user = process.getuid?.() === 0 ? ["--user=root"] : [];
  const common = [mysqld, "--no-defaults", ...user, `--datadir=${join(folder, "data")}`, `--tmpdir=${folder}`];
  await mustRun(mysqld, [...common.slice(1), "--initialize-insecure"]);
  return startMysqlLike(folder, [...common, "--mysqlx=OFF", ...options]);
}

async function startMysqlLike(folder: string, command: readonly string[]): Promise<DatabaseServer> {
  const port = await freePort();
  const socketPath = join(folder, "socket");
  const options = [`--port=${port}`, "--bind-address=127.0.0.1", `--socket=${socketPath}`];
  const server = await startServer({ folder, port, command: [...command, ...options] });
  // The database server opens its port a moment before its socket in the file system, so wait for the socket.
  while (!(await isOpen(socketPath))) await delay(50);
  const connection = await mysql.createConnection({ socketPath, user: "root" });
  try {
    await connection.query("CREATE DATABASE IF NOT EXISTS test");
    await connection.query(`CREATE USER blumfeld IDENTIFIED BY '${databasePassword}'`);
    await connection.query("GRANT ALL ON *.* TO blumfeld");
  } finally {
    await connection.end();
  }
  return server;
}
