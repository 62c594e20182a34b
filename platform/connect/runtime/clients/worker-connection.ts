// The worker's connection to its cluster as settings, for a task's client that changes some of them.
import type { ClientOptions } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";
import { tlsSettingsOf } from "@blumfeld/host/security";
import type { Config } from "../../api/connector.ts";

/** TLS comes from `cluster`, because any `ssl.…` in `worker` are those of the REST API's listeners. */
export function connectionSettings({ sasl, tls }: ClientOptions, worker: Config): Config {
  return {
    "security.protocol": `${sasl ? "SASL_" : ""}${tls ? "SSL" : "PLAINTEXT"}`,
    ...(sasl && { "sasl.mechanism": sasl.mechanism }),
    ...Object.fromEntries(Object.entries(worker).filter(([name]) => name.startsWith("sasl."))),
    ...(typeof tls === "object" && tlsSettingsOf(tls)),
  };
}

/** Whether each of `servers` is one of `known`. Both are lists with commas. */
export const isWithin = (servers: string, known: string): boolean =>
  commaList(servers).every((server) => commaList(known).includes(server));

const stores = [
  { settings: /^ssl\.truststore\./, contents: ["ssl.truststore.location", "ssl.truststore.certificates"] },
  { settings: /^ssl\.key(store)?\./, contents: ["ssl.keystore.location", "ssl.keystore.key"] },
];

/** A client's own store replaces the worker's as a whole, because the worker's type and passwords would not fit it. */
export function withoutReplacedStores(inherited: Config, own: Config): Config {
  const replaced = stores.filter(({ contents }) => contents.some((name) => name in own));
  const kept = Object.entries(inherited).filter(([name]) => !replaced.some(({ settings }) => settings.test(name)));
  return Object.fromEntries(kept);
}
