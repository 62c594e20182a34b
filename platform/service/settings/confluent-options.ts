// The options of the HTTP server that Confluent's Schema Registry and REST Proxy share, beyond http-settings.ts.
import { between, int, low, otherOptions, string } from "@blumfeld/core/model/settings";
import { setting } from "./definition.ts";

const noClasses = "this program runs no Java classes; remove it, and use authentication.method and the cluster's ACLs";
const prometheus = "metrics are at /metrics, in Prometheus's format";
const noThreads = "there are no threads to configure";
const noLimit = "requests are not limited by their rate; use the cluster's quotas or a reverse proxy";
const noHeaders = "responses get no further headers; add them in a reverse proxy";
const reloaded = "the listener's TLS, which reads the keystore again whenever its file changes";

export const confluentHttpSettings = {
  port: setting(int(null, low, between(0, 65_535)), "The port, if `listeners` is not set."),
  "ssl.endpoint.identification.algorithm": setting(
    string(null, low),
    "Empty: the name in another instance's certificate is not compared with its address.",
  ),
  ...otherOptions({
    readElsewhere: {
      "listener.name.*": "the TLS of a named listener",
      "ssl.keystore.reload": reloaded,
      "ssl.keystore.watch.location": reloaded,
    },
    refused: {
      "ssl.protocol": ["name the versions in ssl.enabled.protocols", "TLS", "TLSv1.2", "TLSv1.3"],
      "ssl.provider": ["remove it: TLS is that of Node.js", "SunJSSE"],
      "ssl.keymanager.algorithm": ["remove it", "SunX509", "NewSunX509", "PKIX"],
      "ssl.trustmanager.algorithm": ["remove it", "SunX509", "PKIX"],
      "csrf.prevention.enable": ["remove it, and require a login with authentication.method", "false"],
      "resource.extension.classes": [noClasses],
      "rest.servlet.initializor.classes": [noClasses],
      "websocket.servlet.initializor.classes": [noClasses],
    },
    withoutEffect: {
      "csrf.prevention.*": "there are no CSRF tokens",
      "metric.reporters*": prometheus,
      "metrics.*": prometheus,
      "request.queue.*": noThreads,
      "network.traffic.rate.limit.*": noLimit,
      "connector.connection.limit": "server.connection.limit counts the connections of all listeners together",
      "response.http.headers.config": noHeaders,
      "nosniff.prevention.enable": noHeaders,
      "max.response.header.size": "the headers of responses are short",
      "reject.options.request": "OPTIONS is answered only as access.control.allow.origin permits",
      "proxy.protocol.enabled": "the PROXY protocol is not read; switch it off in the load balancer",
      "suppress.stack.trace.response": "no response has a stack trace",
      "websocket.path.prefix": "there are no further WebSocket endpoints",
      "dos.filter.*": noLimit,
      "access.control.skip.options": "a browser's preflight request never needs a login",
    },
  }),
};
