// Reads the URL of a database that a command is given. No message repeats it, because it may have a password.
import type { DatabaseCheck } from "@blumfeld/connectors/cdc";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { databaseChecks } from "./database-checks.ts";

/** Returns the URL, with the password of `DATABASE_PASSWORD` if it has none, and the check for its kind of database. */
export async function databaseAt(io: CliIo, text: string): Promise<{ url: URL; check: DatabaseCheck }> {
  const url = URL.canParse(text) ? new URL(text) : null;
  const load = url === null ? undefined : databaseChecks[url.protocol];
  if (url === null || load === undefined) {
    const known = Object.keys(databaseChecks).map((protocol) => `${protocol}//`);
    throw new CliFailure(
      `the address of the database must begin with ${known.join(" or ")}, then USER@HOST/DATABASE`,
      "name one host, and percent-encode special characters in the password",
    );
  }
  // URL keeps a % that encodes nothing.
  url.password = url.password.replaceAll(/%(?![\da-f]{2})/gi, "%25");
  if (url.password === "") url.password = encodeURIComponent(io.environment.DATABASE_PASSWORD ?? "");
  return { url, check: await load() };
}
