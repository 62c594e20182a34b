// Runs the broker of dist/server.cjs and `blum sql` of dist/sql.cjs once, and stores the code that V8 compiled for them. The build bundles this program into
// dist/ and runs it there.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Server } from "@blumfeld/cli/base/load-server.ts";
import type { CompiledSql } from "@blumfeld/cli/load-sql.ts";
import { loadCompiled, pathBesideBundle, storeCompiled } from "@blumfeld/host/process";
import { runTypicalSql } from "./typical-sql.ts";

const serverPath = pathBesideBundle("server.cjs")!;
const folder = mkdtempSync(join(tmpdir(), "blumfeld-build-"));
const start = (server: unknown) =>
  (server as Server).startBroker({ dataDirectory: join(folder, "data"), host: "127.0.0.1", port: 0 });
try {
  await storeCompiled(serverPath, async (server) => (await start(server)).close());
  const broker = await start(loadCompiled(serverPath));
  try {
    await storeCompiled(pathBesideBundle("sql.cjs")!, (sql) => runTypicalSql(sql as CompiledSql, broker.bootstrap));
  } finally {
    await broker.close();
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
