// The SQL gateway's own settings.

import { atLeast, bool, int, list, long, low, medium, password, string } from "@blumfeld/core/model/settings";
import { defineServiceSettings, homeCatalogSettings, secretSettings, setting } from "@blumfeld/service";

export const gatewaySettings = defineServiceSettings({
  "sql-gateway.session.idle-timeout.ms": setting(
    long(600_000, low, atLeast(1_000)),
    "How long a session may be unused until it is closed.",
  ),
  "sql-gateway.functions.enable": setting(
    bool(false, medium),
    "Whether clients may create functions from modules on this machine, which run with the permissions of the gateway, and catalogs from its folders.",
  ),
  "sql-gateway.catalog.dir": setting(
    string("", medium),
    "The folder where tables and views are stored. Without logins, all sessions share them. With logins, each user has a folder of their own in it. Empty: they end with their session.",
  ),
  "sql-gateway.folders": setting(
    list([], medium),
    "The only folders that tables, catalogs and savepoints may use. Every user may use them. Empty: administrators may use all, and other users those for which they have a permission.",
  ),
  "sql-gateway.hosts": setting(
    list([], medium),
    "The only hosts that tables may reach besides the gateway's cluster and registry: names, `*.example.com`, addresses and ranges such as `10.0.0.0/8`. Empty: as for `sql-gateway.folders`.",
  ),
  "sql-gateway.placeholders": setting(
    list([], low),
    "The only values of config providers that tables may use: `env:NAME`, `file:PATH:KEY` or `directory:PATH:FILE`, each with `*` at its end for a prefix. Empty: as for `sql-gateway.folders`.",
  ),
  "sql-gateway.functions.modules": setting(
    list([], low),
    "The only files from which functions may be loaded: absolute paths, each with `*` at its end for a prefix. Empty: as for `sql-gateway.folders`.",
  ),
  "blumfeld.budget.sessions": setting(
    int(100, low, atLeast(1)),
    "The most open sessions of one user. Administrators have no budget.",
  ),
  "blumfeld.budget.jobs": setting(
    int(100, low, atLeast(1)),
    "The most queries and jobs that one user may have running.",
  ),
  "blumfeld.budget.statement.characters": setting(
    int(500_000, low, atLeast(1_000)),
    "The most characters that one user's sessions may hold in statements: in those that define or set something, and in long ones whose operations are open.",
  ),
  "blumfeld.budget.cpu.ms": setting(
    int(2_000, low, atLeast(10)),
    "How long a user's statement may be planned, and how long its joins and windows may multiply one batch of rows.",
  ),
  "blumfeld.budget.memory.bytes": setting(
    int(32 * 2 ** 20, low, atLeast(2 ** 20)),
    "The most bytes of large values, such as results of REPEAT, that a user's statement may make from one batch of rows.",
  ),
  ...secretSettings,
  ...homeCatalogSettings,
  "schema.registry.url": setting(
    string("", medium),
    "The Schema Registry of topics and of tables that name none; several addresses of one registry are separated by commas. Its login is in `schema.registry.basic.auth.…`, its certificates in `schema.registry.ssl.…`. Empty: none.",
  ),
  "state.dir": setting(
    string("", medium),
    "The folder with the state of the jobs, which continue after a restart. Empty: it is only in memory, and they end with the service. `blum start` sets a folder beside the broker's data.",
  ),
  "sql-gateway.failover.enable": setting(
    bool(true, medium),
    "Whether a gateway with `state.dir` also keeps its jobs, their checkpoints and its catalog in the cluster, so that another gateway can take them over.",
  ),
  "sql-gateway.group.id": setting(
    string("", medium),
    "Gateways with the same group share their jobs: one runs them, and the others forward requests to it. A cluster's first group is `default`. Empty: the gateway takes over a group that has no gateway, or founds one with its first job.",
  ),
  "sql-gateway.advertised.host.name": setting(
    string("", low),
    "The host at which the other gateways of its group reach this one. Empty: that of its first listener.",
  ),
  "execution.checkpointing.dir": setting(
    string("", medium),
    "A folder that all gateways share, or `s3://BUCKET/PATH`, for the checkpoints of jobs whose sessions name no place. Backups and standbys do not contain it. Empty: the topic `_sql_checkpoints`.",
  ),
  "sql-gateway.checkpoints.replaced.max": setting(
    int(10, low, atLeast(0)),
    "How many of a job's replaced states stay in that folder or bucket, each with its changes. A restore to an earlier moment needs them.",
  ),
  "sql-gateway.checkpoints.retention.ms": setting(
    long(0, low, atLeast(0)),
    "How long a running job's replaced states stay there at least, however many they are. Set it to the backup's `--retention`.",
  ),
  "s3.endpoint": setting(string("", low), "The server of the buckets for checkpoints. Empty: Amazon's."),
  "s3.region": setting(
    string("", low),
    "Their region. Empty: that of the environment, or `us-east-1` with `s3.endpoint`.",
  ),
  "s3.path.style.access": setting(bool(true, low), "Whether requests to `s3.endpoint` name the bucket in their path."),
  "s3.access-key": setting(
    string("", low),
    "The access key for those buckets. Empty: that of the environment, its profile or the machine's role.",
  ),
  "s3.secret-key": setting(password(null, low), "The secret of that access key."),
});

export type GatewaySettings = typeof gatewaySettings;
