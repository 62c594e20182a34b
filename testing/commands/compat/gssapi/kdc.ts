// A Kerberos realm for `npm run check -- compat gssapi`: Debian's krb5-kdc on a free port of 127.0.0.1, with database,
// keytabs and configuration in a folder of its own.
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { installFromDebian } from "../runner/debian.ts";
import { freePort, mustRun, type Service, startService } from "../runner/process.ts";

export const realm = "BLUMFELD.TEST";

export interface Kdc {
  readonly folder: string;
  /** The environment for every program of the realm: it names the configuration file for the Kerberos libraries. */
  readonly env: Readonly<Record<string, string>>;
  /** The JVM argument that names the configuration file for Kerberos. */
  readonly jvmArgument: string;
  /** Creates a principal with a random key, such as `alice` or `kafka/localhost`. Resolves with its keytab file. */
  keytab(name: string): Promise<string>;
  /** Fetches a ticket with a keytab. Resolves with the ticket file. */
  ticket(name: string, keytab: string, lifeSeconds?: number): Promise<string>;
  stop(): Promise<void>;
}

/** The last of these packages is the SASL module that kcat needs for Kerberos logins. */
const packages = ["krb5-kdc", "krb5-admin-server", "krb5-user", "kcat", "libsasl2-modules-gssapi-mit"];
/**
 * The PATH for the programs of Kerberos. It also contains the folders that only root's PATH usually has, because Debian installs some of the programs there.
 */
const path = `${process.env.PATH}:/usr/sbin:/sbin`;
const readyMsMax = 10_000;

export async function startKdc(folder: string): Promise<Kdc> {
  await installFromDebian(packages);
  const port = await freePort();
  const configFile = join(folder, "krb5.conf");
  const kdcFile = join(folder, "kdc.conf");
  writeFileSync(configFile, clientConfig(port));
  writeFileSync(kdcFile, kdcConfig(folder, port));
  const env = {
    KRB5_CONFIG: configFile,
    KRB5_KDC_PROFILE: kdcFile,
    KRB5RCACHEDIR: folder,
    KRB5CCNAME: join(folder, "default.ticket"),
    PATH: path,
  };
  const admin = (query: string): Promise<string> => mustRun("kadmin.local", ["-r", realm, "-q", query], { env });
  await mustRun("kdb5_util", ["create", "-r", realm, "-s", "-P", "of no worth"], { env });
  const service = startService("krb5kdc", ["-n", "-r", realm], { env, logFile: join(folder, "kdc.log") });
  await answers(port, service);
  return {
    folder,
    env,
    jvmArgument: `-Djava.security.krb5.conf=${configFile}`,
    async keytab(name) {
      const file = join(folder, `${name.replace("/", "-")}.keytab`);
      await admin(`addprinc -randkey ${name}`);
      await admin(`ktadd -k ${file} ${name}`);
      return file;
    },
    async ticket(name, keytab, lifeSeconds = 3600) {
      const file = join(folder, `${name}-${lifeSeconds}.ticket`);
      const life = ["-l", `${lifeSeconds}s`];
      await mustRun("kinit", [...life, "-c", file, "-k", "-t", keytab, `${name}@${realm}`], { env });
      return file;
    },
    stop: async () => void (await service.stop()),
  };
}

/** The Kerberos configuration for clients. It makes the libraries take host names as given and never ask the machine's name service. */
function clientConfig(port: number): string {
  return `[libdefaults]
 default_realm = ${realm}
 dns_lookup_kdc = false
 dns_lookup_realm = false
 dns_canonicalize_hostname = false
 rdns = false
 udp_preference_limit = 1
[realms]
 ${realm} = {
  kdc = 127.0.0.1:${port}
 }
[domain_realm]
 localhost = ${realm}
`;
}

function kdcConfig(folder: string, port: number): string {
  return `[kdcdefaults]
 kdc_listen = 127.0.0.1:${port}
 kdc_tcp_listen = 127.0.0.1:${port}
[realms]
 ${realm} = {
  database_name = ${join(folder, "principal")}
  key_stash_file = ${join(folder, "stash")}
  acl_file = ${join(folder, "kadm5.acl")}
  max_life = 1h
 }
`;
}

async function answers(port: number, service: Service): Promise<void> {
  const untilMs = performance.now() + readyMsMax;
  const isOpen = (): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect({ port, host: "127.0.0.1" });
      socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
      socket.once("connect", () => socket.destroy());
    });
  while (!(await isOpen())) {
    if (service.exitCode() !== undefined) throw new Error(`krb5kdc ended with exit code ${service.exitCode()}`);
    if (performance.now() > untilMs) throw new Error(`krb5kdc did not listen within ${readyMsMax / 1000} s`);
    await new Promise((wake) => setTimeout(wake, 50));
  }
}
