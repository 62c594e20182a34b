// The servers that some examples need beside Kafka: databases, search engines and S3 servers, new for each run.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { databasePassword, postgresqlProgram, startPostgresql } from "../compat/connect/databases.ts";
import { startLake } from "../compat/connect/lake.ts";
import { startOpenSearch } from "../compat/connect/search.ts";
import { cacheDir } from "../compat/runner/cache.ts";
import { run } from "../compat/runner/process.ts";

export interface ExampleServers extends AsyncDisposable {
  /** The environment variables with which the example finds the servers. */
  readonly env: Readonly<Record<string, string>>;
}

interface ServersPlan {
  /** Whether the servers' programs are on this machine, so that nothing has to be fetched. */
  areHere(): Promise<boolean>;
  /** `startSearch`: starts the search engine, if the example needs one. Default: OpenSearch. */
  start(startSearch?: () => Promise<AsyncDisposable & { readonly url: string }>): Promise<ExampleServers>;
}

const isFetched = (name: string): boolean => existsSync(join(cacheDir, name, ".complete"));

/** Servers for examples that need PostgreSQL and OpenSearch. `settings` are those of PostgreSQL. */
const databaseAndSearch = (settings: readonly string[]): ServersPlan => ({
  areHere: async () =>
    isFetched("opensearch-2.19.6") && (await run(postgresqlProgram("postgres"), ["--version"])).code === 0,
  async start(startSearch = startOpenSearch) {
    const [database, search] = await Promise.all([startPostgresql(settings), startSearch()]);
    const login = `postgres:${encodeURIComponent(databasePassword)}`;
    return {
      env: { DATABASE_URL: `postgresql://${login}@127.0.0.1:${database.port}/postgres`, SEARCH_URL: search.url },
      async [Symbol.asyncDispose]() {
        await Promise.all([database[Symbol.asyncDispose](), search[Symbol.asyncDispose]()]);
      },
    };
  },
});

/** The servers of each example that needs some, by the example's name. */
export const exampleServers: Readonly<Record<string, ServersPlan>> = {
  "database-to-search": databaseAndSearch([]),
  "live-search-index": databaseAndSearch(["wal_level=logical"]),
  "topic-to-lake": {
    areHere: async () => isFetched("seaweedfs"),
    async start() {
      const lake = await startLake();
      return {
        env: {
          S3_URL: lake.settings["store.url"]!,
          S3_BUCKET: lake.settings["s3.bucket.name"]!,
          AWS_ACCESS_KEY_ID: lake.settings["aws.access.key.id"]!,
          AWS_SECRET_ACCESS_KEY: lake.settings["aws.secret.access.key"]!,
          // On Node 20 the AWS SDK prints a warning, which is not a part of the program's output.
          AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: "true",
        },
        [Symbol.asyncDispose]: () => lake[Symbol.asyncDispose](),
      };
    },
  },
};
