// The HTTP settings that every service has, under the names of Confluent's programs. Those for TLS have Kafka's names, and mean the same as for a broker.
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
  oneOf,
  password,
  string,
} from "@blumfeld/core/model/settings";
import { defineServiceSettings, setting } from "./definition.ts";

const needless = "Accepted and without effect: this program has no such part.";

export const httpSettings = defineServiceSettings({
  listeners: setting(
    list([], high, distinct),
    "Where the service listens, as `http://HOST:PORT` or `https://HOST:PORT`. Default: the service's port on every address.",
  ),
  "listener.protocol.map": setting(
    list([], low, distinct),
    "Names for listeners, as `internal:http`; `listener.name.internal.ssl.…` then sets TLS for one of them.",
  ),
  "authentication.method": setting(
    string("NONE", high, oneOf("NONE", "BASIC", "BEARER")),
    "How requests log in. The cluster checks the password or the token, and its ACLs decide what the user may do.",
  ),
  "authentication.realm": setting(string("blumfeld", low), "The realm that clients are told."),
  "authentication.skip.paths": setting(
    list([], medium, distinct),
    "Paths that need no login; `*` at the end stands for everything below.",
  ),
  "blumfeld.authentication.mechanism": setting(
    string(null, medium, oneOf("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")),
    "How the cluster checks passwords. Default: as the service itself logs in, else SCRAM-SHA-512.",
  ),
  "super.users": setting(
    string("", medium),
    "Further administrators, as `User:alice;User:bob`. Needed only for users with certificates on a cluster without delegation tokens: they then act as the service.",
  ),
  "sasl.oauthbearer.sub.claim.name": setting(
    string("sub", medium),
    "The claim of a bearer token that has the user's name. It must be the one that the brokers use.",
  ),
  "blumfeld.audit.enable": setting(
    bool(false, medium),
    "Whether refusals and changes go to the audit topic. Default: as the brokers have it.",
  ),
  "blumfeld.audit.topic": setting(
    string(null, low),
    "The audit topic. Default: that of the brokers, else `audit-log`.",
  ),
  "blumfeld.hosts": setting(
    list([], medium, distinct),
    "Names by which clients address the service, besides localhost and IP addresses, such as a proxy's. Without logins, other names are refused. Empty: a service that listens on more than loopback accepts any name, and the console needs logins there.",
  ),
  "access.control.allow.origin": setting(
    string("", medium),
    "The sites whose pages may read responses, separated by commas, or `*`. Empty: none.",
  ),
  "access.control.allow.methods": setting(string("", low), "The methods that these pages may use. Empty: all."),
  "access.control.allow.headers": setting(string("", low), "The headers that these pages may send. Empty: all."),
  "http2.enabled": setting(
    bool(true, low),
    "Whether clients may use HTTP/2 besides HTTP/1.1: by ALPN with TLS, else by prior knowledge. A connection runs up to 128 requests at once.",
  ),
  "idle.timeout.ms": setting(long(30_000, low, atLeast(1)), "How long a connection may be open without a request."),
  "max.request.header.size": setting(
    int(16_384, low, between(1_024, 1_048_576)),
    "The most bytes of a request's headers.",
  ),
  "server.connection.limit": setting(
    int(10_000, medium, atLeast(0)),
    "The most connections; 0 stands for the default.",
  ),
  "shutdown.graceful.ms": setting(
    long(10_000, medium, atLeast(0)),
    "How long a stop waits for requests in flight. `blum start` kills a service that has not ended by then.",
  ),
  "ssl.keystore.location": setting(
    string(null, high),
    "The file with the service's key and certificate: PEM, PKCS12 or JKS.",
  ),
  "ssl.keystore.password": setting(password(null, high), "The password of that file."),
  "ssl.keystore.type": setting(string(null, low), "Found out by itself."),
  "ssl.keystore.key": setting(password(null, medium), "The key itself, as PEM."),
  "ssl.keystore.certificate.chain": setting(string(null, medium), "The certificate itself, as PEM."),
  "ssl.key.password": setting(password(null, high), "The password of the key."),
  "ssl.truststore.location": setting(
    string(null, high),
    "The file with the authorities that sign clients' certificates.",
  ),
  "ssl.truststore.password": setting(password(null, high), "The password of that file."),
  "ssl.truststore.type": setting(string(null, low), "Found out by itself."),
  "ssl.truststore.certificates": setting(string(null, medium), "The authorities themselves, as PEM."),
  "ssl.client.authentication": setting(
    string("NONE", high, oneOf("NONE", "REQUESTED", "REQUIRED")),
    "Whether clients show a certificate. Its name is the Kafka user where no other login is given.",
  ),
  "ssl.client.auth": setting(bool(false, low), "The older form of `ssl.client.authentication=REQUIRED`."),
  "ssl.principal.mapping.rules": setting(
    string("DEFAULT", low),
    "Makes the Kafka user's name from the certificate's, by the brokers' rules.",
  ),
  "ssl.enabled.protocols": setting(list(["TLSv1.2", "TLSv1.3"], medium, distinct), "The versions of TLS."),
  "ssl.cipher.suites": setting(list([], low, distinct), "The cipher suites. Empty: Node's."),
  "ssl.allow.dn.changes": setting(bool(false, low), "Takes a new certificate of another name while the service runs."),
  "ssl.allow.san.changes": setting(
    bool(false, low),
    "Takes a new certificate for fewer addresses while the service runs.",
  ),
  "authentication.roles": setting(list(["*"], low), needless),
  "compression.enable": setting(bool(true, low), needless),
  debug: setting(bool(false, low), needless),
  "metrics.jmx.prefix": setting(string(null, low), needless),
  "request.logger.name": setting(string(null, low), needless),
  "response.mediatype.default": setting(string(null, low), needless),
  "response.mediatype.preferred": setting(list([], low), needless),
  "thread.pool.max": setting(int(200, low), needless),
  "thread.pool.min": setting(int(8, low), needless),
});
export type HttpSettings = typeof httpSettings;
