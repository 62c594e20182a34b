// The settings of the console.
import { atLeast, high, long, low, medium, password, string } from "@blumfeld/core/model/settings";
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
    "The login for that worker, as `user:password`. SASL_INHERIT: that of the user who asks.",
  ),
  "blumfeld.sql.url": setting(string("", medium), "The SQL gateway. Empty: none."),
  "blumfeld.sql.login": setting(
    password(null, medium),
    "The login for that gateway, as `user:password`. SASL_INHERIT: that of the user who asks. If users log in to the console, it is needed.",
  ),
  "blumfeld.rest.url": setting(string("", low), "The REST proxy, whose figures the page shows. Empty: none."),
  "blumfeld.rest.login": setting(
    password(null, low),
    "The login for that proxy, as `user:password`. SASL_INHERIT: that of the user who asks.",
  ),
  "blumfeld.mqtt.login": setting(
    password(null, low),
    "The login for the metrics of the MQTT gateway, as `user:password`. SASL_INHERIT: that of the user who asks.",
  ),
  "blumfeld.mqtt.url": setting(
    string("", low),
    "The address at which the MQTT gateway serves its metrics, such as `http://127.0.0.1:1883`. Empty: none.",
  ),
});
export type ConsoleSettings = typeof consoleSettings;
