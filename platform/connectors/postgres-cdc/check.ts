// Checks whether a PostgreSQL database is ready for a connector: settings, privileges, keys of tables, replication slots. Changes nothing.
import type { Config } from "@blumfeld/connect";
import { type DatabaseCheck, type DatabaseFinding, fine, lacking, listing } from "../cdc/finding.ts";
import { TableChoice, type TableId } from "../cdc/index.ts";
import { placeholderOf } from "../cdc/types/stand-ins.ts";
import { Database, type Session } from "./base/database.ts";
import { publicationOf, valueModes } from "./base/settings.ts";
import { literal, quoted } from "./base/sql.ts";
import { TypeCatalog } from "./base/type-catalog.ts";
import { chooseTables } from "./catalog/partitions.ts";
import { type Publication, readPublication } from "./catalog/publication.ts";
import {
  type FullObstacle,
  fullObstacleText,
  type Refusal,
  readFullObstacles,
  readRefusals,
} from "./catalog/refusals.ts";
import { guardedTables } from "./catalog/row-security.ts";
import { namesOf, TableCatalog, type TableFacts } from "./catalog/tables.ts";
import { acceptsGuard, type Provider, type Standing, settingAdvice, standingOf } from "./check-providers.ts";
import { migrationFindings, publishableSql, readyFindings, refusalFindings } from "./check-writes.ts";
import { guardModeOf } from "./guard/withdrawal.ts";

const keptBytesNoticed = 1024 ** 3;
const ownPublication = { "publication.autocreate.mode": "filtered", "blumfeld.resync.mode": "auto" };

const isLeftAlone = (source: Config): boolean =>
  source["publication.autocreate.mode"]?.trim().toLowerCase() === "disabled";

export const checkPostgres: DatabaseCheck = async (url, { publishes = false, source = {}, tables: included }) => {
  const config = {
    "database.hostname": url.hostname.replace(/^\[(.*)\]$/, "$1") || "localhost",
    "database.port": url.port || "5432",
    "database.user": decodeURIComponent(url.username) || "postgres",
    "database.password": decodeURIComponent(url.password),
    "database.dbname": decodeURIComponent(url.pathname.slice(1)) || "postgres",
    "database.sslmode": url.searchParams.get("sslmode") ?? "prefer",
    ...(included === undefined ? {} : { "table.include.list": included }),
  };
  const session = await new Database(config).connect();
  try {
    const catalog = new TableCatalog({ session, types: new TypeCatalog(session), modes: valueModes(config) });
    const choice = new TableChoice({ config, namespaceWord: "schema", isBuiltIn: () => false });
    const all = await catalog.all();
    const standing = await standingOf(session);
    const name = publicationOf(source);
    const ready = publishes ? await readyPublication(session, source) : null;
    const choosing = { has: (table: TableId) => choice.has(table), publication: ready };
    const isSent = ({ oid }: TableFacts): boolean => ready?.tables.has(oid) ?? true;
    const chosen = chooseTables(all, { ...choosing, isViaRoot: true });
    // A partitioned table may be read as one or by its partitions, so both are checked.
    const tables = [...new Set([...chooseTables(all, { ...choosing, isViaRoot: false }), ...chosen])].filter(isSent);
    const refusals = await readRefusals(session, name);
    // A publication that the connector makes sends stored generated columns.
    const isOwn = publishes && ready === null;
    const refusing = tables
      .flatMap(({ oid }) => refusals.get(oid) ?? [])
      .filter(({ reason }) => !isOwn || reason !== "stored")
      .map((each) => (isOwn && each.ifFull === "stored" ? { ...each, ifFull: null } : each));
    const common = [
      ...(await checkServer(session, standing.provider)),
      ...(await checkUser(session, standing, tables, refusing, publishes)),
      ...(isOwn ? await checkOwner(session, tables, refusing, source) : []),
      ...(await checkRowSecurity(session, tables)),
      ...(isOwn ? [] : await checkPublications(session, tables, ready?.name)),
      ...checkTables(tables, refusing, ready !== null),
    ];
    if (!publishes) {
      const oldRows = await checkOldRows(catalog, tables, await readFullObstacles(session, name));
      return [...common, ...oldRows, ...(await checkSlots(session))];
    }
    const wanted = isOwn ? guardModeOf({ ...ownPublication, ...source }) : "off";
    const isRefused = wanted === "trigger" && !(standing.mayCreateTriggers && (await acceptsGuard(session)));
    const mode = isRefused ? "poll" : wanted;
    const unpublished = chosen.filter((table) => !isSent(table));
    const unpublishable = unpublished.flatMap(({ oid }) => refusals.get(oid) ?? []);
    return [
      ...common,
      ...(isOwn ? [] : readyFindings(name, unpublished, included !== undefined, unpublishable)),
      ...migrationFindings(mode, session.version, tables),
      ...checkKeyless(tables),
      listing(chosen.filter(isSent)),
    ];
  } finally {
    await session.close();
  }
};

/** The connector's publication, if it exists and the connector cannot or must not change it. */
async function readyPublication(session: Session, source: Config): Promise<Publication | null> {
  const name = publicationOf(source);
  const changeable = await session.query(
    "SELECT FROM pg_catalog.pg_publication WHERE pubname = $1 AND pg_has_role(pubowner, 'USAGE') AND NOT puballtables",
    [name],
  );
  return changeable.length > 0 && !isLeftAlone(source) ? null : readPublication(session, name);
}

async function settingsOf(session: Session, names: readonly string[]): Promise<Map<string, string>> {
  const rows = await session.query<{ name: string; setting: string }>(
    "SELECT name, setting FROM pg_catalog.pg_settings WHERE name = ANY ($1::text[])",
    [`{${names.join(",")}}`],
  );
  return new Map(rows.map(({ name, setting }) => [name, setting]));
}

async function checkServer(session: Session, provider: Provider | undefined): Promise<DatabaseFinding[]> {
  const findings: DatabaseFinding[] = [];
  const version = Math.floor(session.version / 10_000);
  findings.push(
    version >= 10
      ? fine("version", `PostgreSQL ${version}`)
      : lacking("problem", "version", `PostgreSQL ${version} has no logical replication`, {
          nextStep: "Use 10 or newer",
        }),
  );
  const settings = await settingsOf(session, ["wal_level", "max_replication_slots", "max_wal_senders"]);
  const level = settings.get("wal_level");
  findings.push(
    level === "logical"
      ? fine("log level", "wal_level is logical")
      : lacking(
          "problem",
          "log level",
          `wal_level is ${level}, so the log does not have the rows`,
          settingAdvice(provider, "wal_level = 'logical'", provider?.logical),
        ),
  );
  const [used] = await session.query(
    "SELECT (SELECT count(*) FROM pg_catalog.pg_replication_slots)::text AS slots, (SELECT count(*) FROM pg_catalog.pg_stat_replication)::text AS senders",
  );
  for (const [name, count] of [
    ["max_replication_slots", used?.slots],
    ["max_wal_senders", used?.senders],
  ] as const) {
    const limit = Number(settings.get(name));
    const text = `${count} of ${limit} are used (${name})`;
    const more = settingAdvice(provider, `${name} = ${limit + 10}`);
    findings.push(Number(count) < limit ? fine("room", text) : lacking("problem", "room", text, more));
  }
  return findings;
}

async function checkUser(
  session: Session,
  { mayReplicate, provider }: Standing,
  tables: readonly TableFacts[],
  refusing: readonly Refusal[],
  publishes: boolean,
): Promise<DatabaseFinding[]> {
  const [user] = await session.query(
    `SELECT rolname AS name, rolsuper::text AS super,
       has_database_privilege(current_database(), 'CREATE')::text AS creates, current_database() AS database
     FROM pg_catalog.pg_roles WHERE rolname = current_user`,
  );
  const name = quoted(user?.name ?? "");
  const findings: DatabaseFinding[] = [];
  findings.push(
    mayReplicate
      ? fine("rights", `${user?.name} may replicate`)
      : lacking("problem", "rights", `${user?.name} may not read the log`, {
          sql: [
            provider?.replicationRole
              ? `GRANT ${provider.replicationRole} TO ${name};`
              : `ALTER ROLE ${name} REPLICATION;`,
          ],
        }),
  );
  const readable = await session.query<{ oid: string }>(
    "SELECT oid::text AS oid FROM pg_catalog.pg_class WHERE relkind IN ('r', 'p') AND has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')",
  );
  const known = new Set(readable.map(({ oid }) => Number(oid)));
  const closed = tables.filter(({ oid }) => !known.has(oid));
  const schemas = [...new Set(closed.map(({ namespace }) => namespace))];
  findings.push(
    closed.length === 0
      ? fine("rights", `${user?.name} may read all ${tables.length} tables`)
      : lacking("problem", "rights", `${user?.name} may not read ${namesOf(closed)}`, {
          sql: schemas.flatMap((schema) => [
            `GRANT USAGE ON SCHEMA ${quoted(schema)} TO ${name};`,
            `GRANT SELECT ON ALL TABLES IN SCHEMA ${quoted(schema)} TO ${name};`,
          ]),
        }),
  );
  if (user?.super !== "true" && !publishes) {
    const list = publishableSql(tables, refusing);
    const existing = await session.query<{ name: string }>("SELECT pubname AS name FROM pg_catalog.pg_publication");
    if (existing.length === 0)
      findings.push(
        lacking(
          "warning",
          "publication",
          "there is no publication, and only a superuser may create one of all tables",
          {
            sql: list === "" ? [] : [`CREATE PUBLICATION dbz_publication FOR TABLE ${list};`],
            nextStep:
              "Run this as the tables' owner, or set publication.autocreate.mode=filtered if the connector's user owns them",
          },
        ),
      );
  }
  return findings;
}

/** Whether the user may create a publication, and add these tables to it. */
async function checkOwner(
  session: Session,
  tables: readonly TableFacts[],
  refusing: readonly Refusal[],
  source: Config,
): Promise<DatabaseFinding[]> {
  const publication = publicationOf(source);
  const roots = tables.filter(({ parent }) => !tables.some(({ oid }) => oid === parent));
  const list = publishableSql(roots, refusing);
  const options = `publish_via_partition_root = true${session.version >= 180_000 ? ", publish_generated_columns = stored" : ""}`;
  const creation = [`CREATE PUBLICATION ${quoted(publication)}${list && ` FOR TABLE ${list}`} WITH (${options});`];
  if (isLeftAlone(source))
    return [lacking("problem", "publication", `there is no publication ${publication}`, { sql: creation })];
  const [user] = await session.query<Record<"name" | "database" | "creates", string>>(
    "SELECT current_user AS name, current_database() AS database, has_database_privilege(current_database(), 'CREATE')::text AS creates",
  );
  const foreign = await session.query<Record<"oid" | "owner", string>>(
    `SELECT oid::text AS oid, pg_get_userbyid(relowner) AS owner FROM pg_catalog.pg_class
     WHERE oid = ANY ($1::oid[]) AND NOT pg_has_role(relowner, 'USAGE')`,
    [`{${tables.map(({ oid }) => oid).join(",")}}`],
  );
  const { creates, database, name } = user!;
  if (foreign.length === 0) {
    if (creates === "true") return [];
    const sql = [`GRANT CREATE ON DATABASE ${quoted(database)} TO ${quoted(name)};`];
    return [lacking("problem", "publication", `${name} may not create a publication`, { sql })];
  }
  const oids = new Set(foreign.map(({ oid }) => Number(oid)));
  const owners = [...new Set(foreign.map(({ owner }) => owner))].join(", ");
  const text = `only their owner may publish ${namesOf(tables.filter(({ oid }) => oids.has(oid)))}`;
  const nextStep = `Connect as the owner (${owners}) or a member of that role, or leave the tables out with --tables. Or let the owner create the publication; the user then only has to read`;
  return [lacking("problem", "publication", text, { nextStep, sql: creation })];
}

function checkKeyless(tables: readonly TableFacts[]): DatabaseFinding[] {
  const keyless = tables.filter(({ key }) => key.length === 0).map(({ name, namespace }) => ({ namespace, name }));
  if (keyless.length === 0) return [];
  const finding = lacking("warning", "keys", `records of ${namesOf(keyless)} have no key`, {
    nextStep: "Add a primary key",
  });
  return [{ ...finding, keyless }];
}

async function checkRowSecurity(session: Session, tables: readonly TableFacts[]): Promise<DatabaseFinding[]> {
  const guarded = await guardedTables(session, tables);
  if (guarded === null) return [];
  const text = `row-level security may hide rows of ${namesOf(guarded.tables)} from ${guarded.user}, so a snapshot would miss them`;
  return [
    lacking("problem", "row security", text, {
      sql: [guarded.sql],
      nextStep: "Or give the user a policy with USING (true)",
    }),
  ];
}

/** Finds the publications that send only a part of the changes of these tables. */
async function checkPublications(
  session: Session,
  tables: readonly TableFacts[],
  only?: string,
): Promise<DatabaseFinding[]> {
  const findings: DatabaseFinding[] = [];
  for (const { name } of await session.query<{ name: string }>(
    "SELECT pubname AS name FROM pg_catalog.pg_publication ORDER BY 1",
  )) {
    if (only !== undefined && name !== only) continue;
    const publication = await readPublication(session, name);
    const sent = tables.filter(({ oid }) => publication?.tables.has(oid));
    if (publication === null || sent.length === 0) continue;
    const kinds = Object.entries(publication.publishes).flatMap(([kind, isSent]) => (isSent ? [] : [kind]));
    const limited = (part: "columns" | "filter") =>
      sent.filter(({ oid }) => publication.tables.get(oid)![part] !== null);
    const limits = [
      kinds.length > 0 && `no ${kinds.join(", ")}`,
      limited("columns").length > 0 && `only some columns of ${namesOf(limited("columns"))}`,
      limited("filter").length > 0 && `only some rows of ${namesOf(limited("filter"))}`,
    ].filter((each) => each !== false);
    if (limits.length > 0)
      findings.push(
        lacking("warning", "publication", `${name} sends ${limits.join("; ")}`, {
          nextStep: "If the topics need everything, name another publication in publication.name",
        }),
      );
  }
  return findings;
}

const fullIdentity = (table: TableFacts): string =>
  `ALTER TABLE ${quoted(table.namespace)}.${quoted(table.name)} REPLICA IDENTITY FULL;`;

/** `isPublished`: whether an administrator's publication has the tables, so that the connector makes nothing worse. */
function checkTables(
  tables: readonly TableFacts[],
  refusing: readonly Refusal[],
  isPublished: boolean,
): DatabaseFinding[] {
  if (tables.length === 0)
    return [lacking("warning", "tables", "no table is chosen", { nextStep: "Check the names given with --tables" })];
  if (refusing.length === 0) return [fine("keys", `the log can name the rows of all ${tables.length} tables`)];
  return refusalFindings(refusing).map((finding) => (isPublished ? { ...finding, level: "warning" } : finding));
}

/** Finds the tables whose rows cannot be rebuilt from their changes by key, as SQL jobs do, unless the log has old rows. */
async function checkOldRows(
  catalog: TableCatalog,
  tables: readonly TableFacts[],
  obstacles: ReadonlyMap<number, FullObstacle>,
): Promise<DatabaseFinding[]> {
  const findings: DatabaseFinding[] = [];
  const keyed = tables.filter(({ hasPrimaryKey, identity }) => hasPrimaryKey && (identity === "d" || identity === "i"));
  for (const table of keyed) {
    // PostgreSQL may store arrays and shapes out of line (TOAST), and leaves them out of updates that do not touch them.
    const unmarked = (await catalog.describe(table)).columns.filter(
      ({ type: { schema } }) =>
        (schema.type === "array" || /\.Geo(metry|graphy)$/.test(schema.name ?? "")) &&
        placeholderOf(schema, Buffer.from("?")) === null,
    );
    const reason =
      table.identity === "i"
        ? "its deletes have the columns of an index, which may not be those of the primary key"
        : `a large value in ${unmarked.map(({ name }) => name).join(", ")} is not in the log of an update that does not touch it, and has to be read from the table later`;
    const obstacle = obstacles.get(table.oid);
    const advice = obstacle === undefined ? { sql: [fullIdentity(table)] } : { nextStep: fullObstacleText(obstacle) };
    if (table.identity === "i" || unmarked.length > 0)
      findings.push(
        lacking(
          "warning",
          "old rows",
          `SQL needs REPLICA IDENTITY FULL for ${TableCatalog.nameOf(table)}: ${reason}`,
          advice,
        ),
      );
  }
  if (findings.length > 0 || keyed.length === 0) return findings;
  const text =
    "SQL reads these tables by their primary keys, and needs REPLICA IDENTITY FULL only if a CREATE TABLE with a debezium format declares no PRIMARY KEY, a row with a large value changes its key, or a job starts after the snapshot";
  return [fine("old rows", text)];
}

async function checkSlots(session: Session): Promise<DatabaseFinding[]> {
  const status = session.version >= 130_000 ? "coalesce(wal_status, '')" : "''";
  const slots = await session.query<Record<"name" | "active" | "status" | "kept", string>>(
    `SELECT slot_name AS name, active::text AS active, ${status} AS status, coalesce(pg_wal_lsn_diff(
       CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn), 0)::text AS kept
     FROM pg_catalog.pg_replication_slots ORDER BY slot_name`,
  );
  const findings: DatabaseFinding[] = [];
  for (const { active, kept, name, status: state } of slots) {
    const size = `${(Number(kept) / keptBytesNoticed).toFixed(1)} GiB`;
    const drop = `SELECT pg_drop_replication_slot(${literal(name)});`;
    if (state === "lost")
      findings.push(lacking("problem", "slot", `${name} has lost log that its reader still needed`, { sql: [drop] }));
    else if (active !== "true" && Number(kept) >= keptBytesNoticed)
      findings.push(
        lacking("warning", "slot", `nobody reads ${name}, and the server keeps ${size} of log for it`, {
          sql: [drop],
          nextStep: "Drop it only if its connector does not come back",
        }),
      );
    else findings.push(fine("slot", `${name} keeps ${size} of log`));
  }
  return findings;
}
