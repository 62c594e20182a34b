// Without a password, PostgreSQL's driver sends one that it finds on the worker's machine.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import type { Place } from "@blumfeld/connect";

/** What a connector uses whose password, in this setting, is missing. */
export function passwordPlaces(setting: string): Place[] {
  const { APPDATA = "", PGPASSFILE, PGPASSWORD } = process.env;
  const usual = process.platform === "win32" ? join(APPDATA, "postgresql", "pgpass.conf") : join(homedir(), ".pgpass");
  const hasOne = Boolean(PGPASSWORD) || existsSync(PGPASSFILE || usual);
  return hasOne ? [{ setting, kind: "config-provider", name: "postgresql:password" }] : [];
}
