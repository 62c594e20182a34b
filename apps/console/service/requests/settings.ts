// The settings of the console.
import {
  atLeast,
  bool,
  distinct,
  high,
  list,
  long,
  low,
  medium,
  password,
  string,
} from "@blumfeld/core/model/settings";
import { defineServiceSettings, setting } from "@blumfeld/service";

export const consoleSettings = defineServiceSettings({
  "blumfeld.cluster.label": setting(
    string("", high),
    "The cluster's name on the page, such as `shop-prod`. Empty: its address.",
  ),
  "blumfeld.cluster.environment": setting(
    string("", high),
    "What the cluster is for, such as `production` or `test`. The page shows it on top, production in red.",
  ),
  "blumfeld.clusters": setting(
    list([], high, distinct),
    "Further clusters, as `NAME=FILE` or `NAME=HOST:PORT`. The file has that cluster's settings for the console: its brokers, login and services.",
  ),
  "blumfeld.read.only": setting(
    bool(false, high),
    "Whether the console refuses every change, whatever permissions its users have.",
  ),
  "blumfeld.masks": setting(
    list([], medium, distinct),
    "Fields that the console never shows, as `TOPIC:FIELD`, such as `orders*:email`. SQL queries and dry runs of connectors are then refused.",
  ),
  "blumfeld.protobuf": setting(
    list([], medium, distinct),
    "The `.proto` files for topics that have no registry, as `TOPIC-value=FILE.proto:MESSAGE` or `TOPIC-key=…`.",
  ),
  "blumfeld.oidc.issuer.url": setting(
    string("", medium),
    "The issuer of the OpenID provider at which users log in. The brokers must accept its access tokens. Empty: none.",
  ),
  "blumfeld.oidc.client.id": setting(string("", medium), "The console's client id at that provider."),
  "blumfeld.oidc.client.secret": setting(password(null, medium), "The client's secret. Not set: a public client."),
  "blumfeld.oidc.scopes": setting(
    list([], low, distinct),
    "The scopes to ask for besides `openid`. Some providers issue refresh tokens only for `offline_access`.",
  ),
  "blumfeld.oidc.parameters": setting(
    list([], low, distinct),
    "Further parameters of the authorization request as NAME=VALUE, such as `audience=kafka` or `resource=urn:kafka`.",
  ),
  "blumfeld.oidc.console.url": setting(
    string("", low),
    "The console's address for browsers, if a proxy changes it. The provider sends them back to `api/oidc/callback` below it.",
  ),
  "blumfeld.change.delay.ms": setting(
    long(5_000, low, atLeast(0)),
    "How long a confirmed change that deletes something can still be cancelled.",
  ),
  "blumfeld.session.idle.ms": setting(
    long(43_200_000, medium, atLeast(60_000)),
    "A login ends when the page was not used for this long.",
  ),
  "blumfeld.idle.end.ms": setting(
    long(0, low, atLeast(0)),
    "The console ends by itself when nobody has used it for this long. 0: never. Beside a broker it is 15 minutes, and the next request starts the console again.",
  ),
  "schema.registry.url": setting(
    string("", high),
    "The Schema Registry that decodes Avro and Protobuf; several addresses of one registry are separated by commas. Its login is in `schema.registry.basic.auth.…`, its certificates in `schema.registry.ssl.…`. Empty: none.",
  ),
  "blumfeld.connect.url": setting(
    string("", high),
    "Any worker of a Connect cluster, such as `http://127.0.0.1:8083`. Empty: none.",
  ),
  "blumfeld.connect.login": setting(
    password(null, medium),
    "A fixed login for that worker, as `user:password`. If users log in to the console, only administrators get it. Not set, or SASL_INHERIT: the login of the user who asks.",
  ),
  "blumfeld.sql.url": setting(string("", medium), "The SQL gateway. Empty: none."),
  "blumfeld.sql.login": setting(
    password(null, medium),
    "A fixed login for that gateway, as `user:password`. If users log in to the console, only administrators get it. Not set, or SASL_INHERIT: the login of the user who asks.",
  ),
  "blumfeld.ksql.url": setting(string("", medium), "A ksqlDB server, such as `http://127.0.0.1:8088`. Empty: none."),
  "blumfeld.ksql.login": setting(
    password(null, medium),
    "A fixed login for that server, as `user:password`. If users log in to the console, only administrators get it. Not set, or SASL_INHERIT: the login of the user who asks.",
  ),
  "blumfeld.catalog.url": setting(
    string("", medium),
    "The Iceberg catalog whose tables the page shows, such as `http://127.0.0.1:8181`. Empty: none.",
  ),
  "blumfeld.catalog.login": setting(
    password(null, medium),
    "A fixed login for that catalog, as `user:password`. If users log in to the console, only administrators get it. Not set, or SASL_INHERIT: the login of the user who asks.",
  ),
  "blumfeld.rest.url": setting(string("", low), "The REST proxy, whose figures the page shows. Empty: none."),
  "blumfeld.rest.login": setting(
    password(null, low),
    "A fixed login for that proxy, as `user:password`. If users log in to the console, only administrators get it. Not set, or SASL_INHERIT: the login of the user who asks.",
  ),
  "blumfeld.mqtt.login": setting(
    password(null, low),
    "A fixed login for the metrics of the MQTT gateway, as `user:password`. If users log in to the console, only administrators get it. Not set, or SASL_INHERIT: the login of the user who asks.",
  ),
  "blumfeld.mqtt.url": setting(
    string("", low),
    "The address at which the MQTT gateway serves its metrics, such as `http://127.0.0.1:1883`. Empty: none.",
  ),
});
export type ConsoleSettings = typeof consoleSettings;
