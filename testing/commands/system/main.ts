// npm run test:system [-- FILE…]: installs the servers that the system tests need, or names what is missing, and runs
// the tests. With arguments it only passes them to Vitest; those tests then install what they need themselves.
// `--install` runs no tests, and also makes the tarballs and the bundles, for which several checks would wait.
// `--download` only fetches the servers.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { bundled } from "../../support/bundle-cache.ts";
import { bundleSlowTests } from "../../support/bundled-tests.ts";
import { requireBrowser } from "../../support/console/browser.ts";
import { developerInstallation } from "../../support/installed-packages.ts";
import { fetchMysql, requireMariadb, requirePostgresql } from "../compat/connect/databases.ts";
import { fetchLakeReaders, fetchSeaweed } from "../compat/connect/lake.ts";
import { fetchMongodb } from "../compat/connect/mongodb.ts";
import { fetchRabbitmq, fetchRedis } from "../compat/connect/queue-servers.ts";
import { fetchElasticsearch } from "../compat/connect/search.ts";
import { fetchTableReaders } from "../compat/lake/readers.ts";
import { compatDir, inTurn, projectDir } from "../compat/runner/cache.ts";

const needs: Readonly<Record<string, () => Promise<unknown>>> = {
  PostgreSQL: requirePostgresql,
  MariaDB: requireMariadb,
  MySQL: fetchMysql,
  Chromium: requireBrowser,
  "SeaweedFS, an S3 server": fetchSeaweed,
  MongoDB: fetchMongodb,
  Redis: fetchRedis,
  RabbitMQ: fetchRabbitmq,
  Elasticsearch: fetchElasticsearch,
  "Python's readers of Avro and Parquet": fetchLakeReaders,
  "DuckDB and pyiceberg": fetchTableReaders,
};

async function provideAll(): Promise<boolean> {
  const missing: string[] = [];
  for (const [name, provide] of Object.entries(needs)) {
    const notice = setTimeout(() => process.stdout.write(`installing ${name}\n`), 2000);
    await provide().catch((error: Error) => missing.push(`  ${name}: ${error.message}\n`));
    clearTimeout(notice);
  }
  if (missing.length > 0) process.stderr.write(`The system tests need these programs:\n${missing.join("")}`);
  return missing.length === 0;
}

const args = process.argv.slice(2);
const onlyInstalls = args[0] === "--install" || args[0] === "--download";
const packing = args[0] === "--install" ? developerInstallation() : null;
// The lock keeps tests from starting while another process has installed only a part of a server.
const providing = args.length === 0 || onlyInstalls ? inTurn("system-servers", provideAll) : true;
// A process that ended while one of the two runs would leave its lock behind.
await Promise.allSettled([packing, providing]);
await packing;
if (!(await providing)) process.exit(1);
if (args[0] === "--install") {
  await bundleSlowTests(projectDir);
  await bundled(projectDir, [join(compatDir, "main.ts")]);
}
if (onlyInstalls) process.exit(0);
const vitest = [join(projectDir, "node_modules/vitest/vitest.mjs"), "run", "--project", "system-*", ...args];
process.exit(spawnSync(process.execPath, vitest, { cwd: projectDir, stdio: "inherit" }).status ?? 1);
