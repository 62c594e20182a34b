// The settings of the REST proxy, with the names and defaults of Confluent's. An existing kafka-rest.properties works unchanged.
import {
  atLeast,
  between,
  bool,
  distinct,
  high,
  int,
  list,
  long,
  low,
  medium,
  password,
  string,
} from "@blumfeld/core/model/settings";
import { defineServiceSettings, setting } from "@blumfeld/service";

const needless = "Accepted and without effect: this program has no such part.";
const mebibyte = 1024 * 1024;

export const restSettings = defineServiceSettings({
  id: setting(
    string("", high),
    "The name of this instance, which the generated names of consumer instances contain. Needed if several instances are behind one address.",
  ),
  "schema.registry.url": setting(
    string("http://localhost:8081", high),
    "The Schema Registry for Avro, JSON Schema and Protobuf; several addresses of one registry are separated by commas. Its login is in `schema.registry.basic.auth.…`, its certificates in `schema.registry.ssl.…`.",
  ),
  "advertised.listeners": setting(
    list([], medium, distinct),
    "The addresses in answers, such as in `base_uri`, as `http://HOST:PORT`. Default: the address that the client has used.",
  ),
  "host.name": setting(string("", medium), "The host in answers, if `advertised.listeners` is not set."),
  "api.v2.enable": setting(bool(true, low), "Whether the v2 API is there."),
  "api.v3.enable": setting(bool(true, low), "Whether the v3 API is there."),
  "api.endpoints.allowlist": setting(
    list([], low, distinct),
    "If set, only the endpoints with these names are there, such as `api.v3.topics.list`. A `*` at the end stands for any rest of the name.",
  ),
  "api.endpoints.blocklist": setting(list([], low, distinct), "Endpoints that are not there, written in the same way."),
  "consumer.request.timeout.ms": setting(
    int(1_000, medium, atLeast(0)),
    "How long a read waits for records, unless the instance or the request says less.",
  ),
  "consumer.request.max.bytes": setting(
    long(64 * mebibyte, medium, between(1, 64 * mebibyte)),
    "The most bytes of keys and values in the answer to a read. One larger record is still returned.",
  ),
  "consumer.instance.timeout.ms": setting(
    int(300_000, low, atLeast(1)),
    "A consumer instance that nobody has used for so long is closed.",
  ),
  "fetch.min.bytes": setting(
    int(-1, low, between(-1, 10_000_000)),
    "A read ends when it has more than so many bytes. −1: it always waits for its timeout.",
  ),
  "api.v3.produce.rate.limit.enabled": setting(
    bool(false, low),
    "Whether producing with v3 is limited, by the next settings.",
  ),
  "api.v3.produce.rate.limit.max.requests.per.sec": setting(int(10_000, low, atLeast(1)), "The most records a second."),
  "api.v3.produce.rate.limit.max.requests.global.per.sec": setting(
    int(10_000, low, atLeast(1)),
    "The same. There is one cluster, so the smaller number counts.",
  ),
  "api.v3.produce.rate.limit.max.bytes.per.sec": setting(
    int(10_000_000, low, atLeast(1)),
    "The most bytes a second, as the records are sent to the proxy.",
  ),
  "api.v3.produce.rate.limit.max.bytes.global.per.sec": setting(
    int(10_000_000, low, atLeast(1)),
    "The same. There is one cluster, so the smaller number counts.",
  ),
  "streaming.connection.max.duration.ms": setting(
    long(86_400_000, low, atLeast(1)),
    "How long one produce stream may go on. It then ends with an error 408.",
  ),
  "schema.registry.basic.auth.user.info": setting(
    password(null, low),
    "The login to the Schema Registry, as USER:PASSWORD.",
  ),
  "blumfeld.json.schema.check.formats": setting(
    bool(false, low),
    "Whether a string that is produced with a JSON Schema must have its `format`, such as `date-time`.",
  ),
  "api.v3.produce.rate.limit.cache.expiry.ms": setting(int(3_600_000, low), needless),
  "consumer.threads": setting(int(50, low), needless),
  "max.poll.records": setting(int(30, low), needless),
  "producer.threads": setting(int(5, low), needless),
  "streaming.connection.max.duration.grace.period.ms": setting(long(500, low), needless),
  "zookeeper.connect": setting(string("", low), needless),
});

/** Confluent's proxy calls this setting `bootstrap.servers`, while its other settings for Kafka clients begin with `client.`. Here it can have either name. */
export const olderNames = { "bootstrap.servers": "client.bootstrap.servers" } as const;
