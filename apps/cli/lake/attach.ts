// `blum lake attach`: what a reader needs to find the tables. It prints no secret unless it is told to.

import { loadBounds, type RestCatalog } from "@blumfeld/catalog/client";
import { localPath, servesFilesProperty, storedLocation } from "@blumfeld/catalog/stores";
import { readAhead } from "@blumfeld/core/base";
import { basicAuthorization } from "@blumfeld/host/http";
import { hintWord, shellRulesOf } from "@blumfeld/host/system";
import type { Properties } from "@blumfeld/iceberg/format";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { catalogOf, catalogUrl, type LakeFlags } from "./lake-flags.ts";
import { passwordPattern, type ReaderLogin, readerLogin } from "./reader-login.ts";

interface Lake {
  readonly url: string;
  readonly catalog: RestCatalog;
  readonly properties: Properties;
  readonly hasLogin: boolean;
  readonly login: ReaderLogin;
  readonly withPassword: boolean;
}

export type AttachFlags = LakeFlags & { readonly withPassword?: boolean };

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
/** ClickHouse also gives a backslash a meaning. */
const escaped = (text: string, quote: string): string => quote + text.replace(/['"\\]/g, "\\$&") + quote;

const javaTrust = ({ authority }: ReaderLogin): string =>
  authority === null
    ? ""
    : `# Java has to trust the catalog first: keytool -importcert -cacerts -alias blum -file ${hintWord(authority)}`;

/** Returns the statements that make the header Authorization, and then its expression. */
function duckdbLogin({ login: { basic, passwordFile, token }, withPassword }: Lake): [before: string, header: string] {
  if (withPassword && (token ?? basic)) return ["", literal(token ? `Bearer ${token}` : basicAuthorization(basic!))];
  if (passwordFile === null)
    return [
      "-- Only DuckDB's own shell has getenv. For Python and others, print these statements with --with-password.",
      token ? "'Bearer ' || getenv('BLUM_CATALOG_TOKEN')" : "'Basic ' || base64(encode(getenv('BLUM_CATALOG_USER')))",
    ];
  const password = `regexp_extract(content, ${literal(passwordPattern.source)}, 1)`;
  const user = literal(`${basic!.split(":")[0]}:`);
  return [
    `SET VARIABLE blum_login = (SELECT ${user} || ${password} FROM read_text(${literal(passwordFile)}));`,
    "'Basic ' || base64(encode(getvariable('blum_login')))",
  ];
}

/** Returns the lines that read the login, and then the expression for pyiceberg's property `auth` or `token`. */
function pythonLogin({
  login: { basic, passwordFile, token },
  withPassword,
}: Lake): [before: string, property: string] {
  const text = JSON.stringify;
  if (token) return ["", `token=${withPassword ? text(token) : 'os.environ["BLUM_CATALOG_TOKEN"]'}`];
  const auth = 'auth={"type": "basic", "basic": {"username": user, "password": password}}';
  if (withPassword && basic) return [`user, password = ${text(basic)}.split(":", 1)`, auth];
  if (passwordFile === null) return ['user, password = os.environ["BLUM_CATALOG_USER"].split(":", 1)', auth];
  const password = `re.search(${text(passwordPattern.source)}, open(${text(passwordFile)}).read())[1]`;
  return [`user, password = ${text(basic?.split(":")[0])}, ${password}`, auth];
}

const servesFiles = ({ properties }: Lake): boolean => properties[servesFilesProperty] === "true";

const statements = {
  duckdb(lake: Lake) {
    const { hasLogin, login, url } = lake;
    const isServed = servesFiles(lake);
    const { "client.region": region, "s3.endpoint": endpoint } = isServed ? ({} as Properties) : lake.properties;
    const server = endpoint
      ? `, ENDPOINT ${literal(new URL(endpoint).host)}, URL_STYLE 'path', USE_SSL ${endpoint.startsWith("https")}`
      : "";
    const [before, header] = duckdbLogin(lake);
    return [
      login.authority &&
        region &&
        "-- DuckDB trusts only this file. If the store has another authority, name a file with both.",
      login.authority && `SET ca_cert_file = ${literal(login.authority)};`,
      login.authority && "SET enable_server_cert_verification = true;",
      hasLogin && before,
      region && `CREATE SECRET (TYPE s3, PROVIDER credential_chain, REGION ${literal(region)}${server});`,
      hasLogin &&
        `CREATE SECRET (TYPE http, SCOPE ${literal(isServed ? `${url.replace(/\/+$/, "")}/v1` : url)}, EXTRA_HTTP_HEADERS MAP {'Authorization': ${header}});`,
      `ATTACH '' AS blum (TYPE iceberg, ENDPOINT ${literal(url)}, AUTHORIZATION_TYPE 'none', ACCESS_DELEGATION_MODE '${isServed ? "vended_credentials" : "none"}');`,
      "-- SELECT * FROM blum.lake.TABLE;",
    ];
  },
  pyiceberg(lake: Lake) {
    const { hasLogin, login, url } = lake;
    const [before, property] = pythonLogin(lake);
    const authority = login.authority && JSON.stringify(login.authority);
    const properties = [
      `uri=${JSON.stringify(url)}`,
      authority && `ssl={"cabundle": ${authority}}`,
      hasLogin && property,
    ];
    return [
      hasLogin && "import os, re",
      authority && "# These variables would override the authority below.",
      authority && 'os.environ.pop("REQUESTS_CA_BUNDLE", None), os.environ.pop("CURL_CA_BUNDLE", None)',
      authority &&
        servesFiles(lake) &&
        "# pyarrow reads this variable when it is first imported, and fetches the files from the catalog.",
      authority && servesFiles(lake) && `os.environ["SSL_CERT_FILE"] = ${authority}`,
      "from pyiceberg.catalog.rest import RestCatalog",
      hasLogin && before,
      `catalog = RestCatalog("blum", ${properties.filter(Boolean).join(", ")})`,
      '# catalog.load_table("lake.TABLE").scan().to_arrow()',
    ];
  },
  spark: ({ hasLogin, login, properties, url }: Lake) => [
    javaTrust(login),
    [
      "spark-sql --packages org.apache.iceberg:iceberg-spark-runtime-4.1_2.13:1.12.0,org.apache.iceberg:iceberg-aws-bundle:1.12.0",
      ...["=org.apache.iceberg.spark.SparkCatalog", ".type=rest", `.uri=${url}`]
        .concat(
          hasLogin
            ? [".rest.auth.type=basic", ".rest.auth.basic.username=USER", ".rest.auth.basic.password=PASSWORD"]
            : [],
        )
        .concat(properties[servesFilesProperty] ? [".header.X-Iceberg-Access-Delegation=vended-credentials"] : [])
        .map((option) => `--conf ${hintWord(`spark.sql.catalog.blum${option}`)}`),
      "--conf spark.sql.defaultCatalog=blum",
    ].join(shellRulesOf().continuation),
  ],
  async clickhouse({ catalog, properties: { "s3.endpoint": endpoint } }: Lake) {
    const lines = ["-- These views read the tables' folders, without the catalog."];
    const load = async (name: string) => ({ name, table: await catalog.load(name) });
    for await (const { name, table } of readAhead(await catalog.tables(), load, loadBounds)) {
      if (table === null) continue;
      const location = storedLocation(table.metadata.location, table.propertiesFor(table.metadata.location));
      const path = localPath(location);
      const place = escaped(path ?? (endpoint ? location.replace("s3:/", () => endpoint) : location), "'");
      lines.push(
        `CREATE VIEW ${escaped(name.replaceAll(".", "_"), '"')} AS SELECT * FROM iceberg${path === null ? "S3" : "Local"}(${place});`,
      );
    }
    return lines;
  },
  trino: ({
    login,
    properties: { "client.region": region, "s3.endpoint": endpoint, [servesFilesProperty]: isServed },
    url,
  }: Lake) => [
    javaTrust(login),
    "# etc/catalog/blum.properties",
    "connector.name=iceberg",
    "iceberg.catalog.type=rest",
    `iceberg.rest-catalog.uri=${url}`,
    region || isServed
      ? `fs.native-s3.enabled=true\ns3.region=${isServed ? "us-east-1" : region}`
      : "fs.hadoop.enabled=true",
    (isServed || endpoint) && `s3.endpoint=${isServed ? url : endpoint}\ns3.path-style-access=true`,
    isServed && "iceberg.rest-catalog.vended-credentials-enabled=true",
  ],
};

export type Reader = keyof typeof statements;
export const readers = Object.keys(statements);

export async function attach(io: CliIo, reader: Reader, flags: AttachFlags): Promise<void> {
  const url = catalogUrl(io, flags);
  const catalog = await catalogOf(io, flags);
  const properties = await catalog.properties();
  const login = readerLogin(io, flags, url);
  const hasLogin = url.startsWith("https:") || (login.basic ?? login.token) !== null;
  const lake = { url, catalog, properties, hasLogin, login, withPassword: flags.withPassword === true };
  const text = `${(await statements[reader](lake)).filter(Boolean).join("\n")}\n`;
  report(io, flags, { reader, catalog: url, statements: text }, () => text);
}
