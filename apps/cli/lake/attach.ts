// `blum lake attach`: what a reader needs to find the tables. It prints no secret: keys come from the reader's environment.
import type { RestCatalog } from "@blumfeld/catalog/client";
import { localPath } from "@blumfeld/catalog/stores";
import { shellWord } from "@blumfeld/core/base";
import type { Properties } from "@blumfeld/iceberg/format";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { catalogOf, catalogUrl, type LakeFlags } from "./lake-flags.ts";

interface Lake {
  readonly url: string;
  readonly catalog: RestCatalog;
  readonly properties: Properties;
  readonly hasLogin: boolean;
}

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
/** ClickHouse also gives a backslash a meaning. */
const escaped = (text: string, quote: string): string => quote + text.replace(/['"\\]/g, "\\$&") + quote;

const statements = {
  duckdb({ hasLogin, properties: { "client.region": region, "s3.endpoint": endpoint }, url }: Lake) {
    const server = endpoint
      ? `, ENDPOINT ${literal(new URL(endpoint).host)}, URL_STYLE 'path', USE_SSL ${endpoint.startsWith("https")}`
      : "";
    const login = "MAP {'Authorization': 'Basic ' || base64(encode(getenv('BLUM_CATALOG_USER')))}";
    return [
      region && `CREATE SECRET (TYPE s3, PROVIDER credential_chain, REGION ${literal(region)}${server});`,
      hasLogin && `CREATE SECRET (TYPE http, SCOPE ${literal(url)}, EXTRA_HTTP_HEADERS ${login});`,
      `ATTACH '' AS blum (TYPE iceberg, ENDPOINT ${literal(url)}, AUTHORIZATION_TYPE 'none', ACCESS_DELEGATION_MODE 'none');`,
      "-- SELECT * FROM blum.lake.TABLE;",
    ];
  },
  pyiceberg: ({ hasLogin, url }: Lake) => [
    "from pyiceberg.catalog.rest import RestCatalog",
    `catalog = RestCatalog("blum", uri=${JSON.stringify(url)}${hasLogin ? ', auth={"type": "basic", "basic": {"username": USER, "password": PASSWORD}}' : ""})`,
    '# catalog.load_table("lake.TABLE").scan().to_arrow()',
  ],
  spark: ({ hasLogin, url }: Lake) => [
    "spark-sql --packages org.apache.iceberg:iceberg-spark-runtime-4.1_2.13:1.12.0,org.apache.iceberg:iceberg-aws-bundle:1.12.0 \\",
    ...["=org.apache.iceberg.spark.SparkCatalog", ".type=rest", `.uri=${url}`]
      .concat(
        hasLogin
          ? [".rest.auth.type=basic", ".rest.auth.basic.username=USER", ".rest.auth.basic.password=PASSWORD"]
          : [],
      )
      .map((option) => `  --conf ${shellWord(`spark.sql.catalog.blum${option}`)} \\`),
    "  --conf spark.sql.defaultCatalog=blum",
  ],
  async clickhouse({ catalog, properties: { "s3.endpoint": endpoint } }: Lake) {
    const lines = ["-- These views read the tables' folders, without the catalog."];
    for (const name of await catalog.tables()) {
      const location = (await catalog.load(name))?.metadata.location;
      if (location === undefined) continue;
      const path = localPath(location);
      const place = escaped(path ?? (endpoint ? location.replace("s3:/", () => endpoint) : location), "'");
      lines.push(
        `CREATE VIEW ${escaped(name.replaceAll(".", "_"), '"')} AS SELECT * FROM iceberg${path === null ? "S3" : "Local"}(${place});`,
      );
    }
    return lines;
  },
  trino: ({ properties: { "client.region": region, "s3.endpoint": endpoint }, url }: Lake) => [
    "# etc/catalog/blum.properties",
    "connector.name=iceberg",
    "iceberg.catalog.type=rest",
    `iceberg.rest-catalog.uri=${url}`,
    region ? `fs.native-s3.enabled=true\ns3.region=${region}` : "fs.hadoop.enabled=true",
    endpoint && `s3.endpoint=${endpoint}\ns3.path-style-access=true`,
  ],
};

export type Reader = keyof typeof statements;
export const readers = Object.keys(statements);

export async function attach(io: CliIo, reader: Reader, flags: LakeFlags): Promise<void> {
  const [url, catalog] = [catalogUrl(io, flags), await catalogOf(io, flags)];
  const properties = await catalog.properties();
  const hasLogin = url.startsWith("https:") || "header.authorization" in properties;
  const text = `${(await statements[reader]({ url, catalog, properties, hasLogin })).filter(Boolean).join("\n")}\n`;
  report(io, flags, { reader, catalog: url, statements: text }, () => text);
}
