// How a reader of the tables gets what `blum` uses for the catalog: the certificate authority and the login.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { registryFromProperties } from "@blumfeld/registry/client";
import { commandConfig, commandConfigPath } from "@blumfeld/terminal/connection/connection";
import { sameAsCluster } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import { givenLogin, type LakeFlags } from "./lake-flags.ts";

export interface ReaderLogin {
  /** The PEM file of the authority that has signed the catalog's certificate. Null if the system's are used. */
  readonly authority: string | null;
  /** `USER:PASSWORD`, or a bearer token. */
  readonly basic: string | null;
  readonly token: string | null;
  /** A file in which the first group of `passwordPattern` finds the password. */
  readonly passwordFile: string | null;
}

/** The password in a JAAS configuration. DuckDB and JavaScript read this pattern alike. */
export const passwordPattern = /password\\?="([^"]*)"/;

export function readerLogin(io: CliIo, flags: LakeFlags, url: string): ReaderLogin {
  const properties = commandConfig(io, flags);
  const shared = sameAsCluster(properties, url);
  const store = shared.get("schema.registry.ssl.truststore.location");
  const authority = store && readFileSync(store, "latin1").includes("-----BEGIN CERTIFICATE") ? resolve(store) : null;
  const isInherited = /^(PLAIN|SCRAM-)/.test(shared.get("sasl.mechanism") ?? "");
  const inherited = isInherited ? registryFromProperties(shared).login : undefined;
  const { login = inherited && `${inherited.user}:${inherited.password}`, token = null } = givenLogin(io, flags);
  const path = commandConfigPath(io, flags);
  const found = login && path ? passwordPattern.exec(readFileSync(path, "utf8"))?.[1] : undefined;
  const isInFile = !token && found !== undefined && found === login?.slice(login.indexOf(":") + 1);
  return { authority, basic: login || null, token: token || null, passwordFile: isInFile ? resolve(path!) : null };
}
