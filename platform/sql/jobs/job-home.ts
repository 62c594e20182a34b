// Lets stored jobs follow their gateway's cluster and registry to new addresses. A job's script notes where these were
// when it was stored. If the same cluster is elsewhere after a restart, the tables that had the old addresses get the
// new ones.
import type { ClientOptions } from "@blumfeld/client";
import { isAmong } from "../connectors/addresses.ts";
import { quotedText } from "../syntax/text.ts";
import { type Alias, changedScript, type JobHome, readJobScript } from "./stored-script.ts";

export type { Alias, JobHome };

/** The options with the address of a cluster, a registry or a catalog, in WITH or in the hint OPTIONS. */
const addressOption =
  /(?<![\w.-])((?:(properties\.bootstrap\.servers)|((?<=')uri)|[\w.-]*-confluent\.(?:schema-registry\.)?url)['`]?\s*=\s*)'([^']*)'/g;

export const brokersOf = ({ advertised = "", bootstrap }: JobHome): string => `${bootstrap},${advertised}`;

export const protocolOf = ({ sasl, tls }: Pick<ClientOptions, "sasl" | "tls">): string =>
  `${sasl ? "SASL_" : ""}${tls ? "SSL" : "PLAINTEXT"}`;

export const aliasesIn = (script: string): readonly Alias[] => readJobScript(script).aliases ?? [];

export function withAlias(script: string, alias: Alias): string {
  const others = aliasesIn(script).filter(({ address }) => address !== alias.address);
  return changedScript(script, { aliases: [...others, alias] });
}

export const withAliasesOf = (former: string, script: string): string => aliasesIn(former).reduce(withAlias, script);

export const withHome = (script: string, home: JobHome): string => changedScript(script, { home });

/**
 * Returns the script with the addresses of `now` in place of those of its home. A script of another cluster stays as it
 * is.
 */
export function movedHome(script: string, now: JobHome): string {
  const { home } = readJobScript(script);
  return home?.clusterId === now.clusterId ? inheritedScript(script, now) : script;
}

/** False while the cluster has not said its id. */
export function isFromElsewhere(script: string, { clusterId }: JobHome): boolean {
  const { home } = readJobScript(script);
  return home !== undefined && clusterId !== "" && home.clusterId !== clusterId;
}

/** Like `movedHome` for a script that the cluster itself has, and whose home is therefore that cluster or its original. */
export function inheritedScript(script: string, now: JobHome): string {
  const { aliases, home, statements } = readJobScript(script);
  if (statements.length === 0 || home === undefined) return script;
  // A service that this gateway lacks keeps its address, so that a later gateway can still replace it.
  const next = { ...now, registry: now.registry || home.registry, catalog: now.catalog || home.catalog };
  return changedScript(script, {
    home: next,
    aliases: aliases?.map((alias) => (isLeft(alias, home, now) ? { ...alias, isLeftBehind: true } : alias)),
    statements: statements.map((text) => movedStatement(text, home, now, aliases)),
  });
}

const isLeft = ({ clusterId }: Alias, home: JobHome, now: JobHome): boolean =>
  clusterId === home.clusterId && clusterId !== now.clusterId;

export function movedStatement(text: string, home: JobHome, now: JobHome, aliases: readonly Alias[] = []): string {
  // A table's security settings fit only a listener with the same protocol.
  const movable = aliases.filter((alias) => isLeft(alias, home, now) && alias.protocol === now.protocol);
  const move = (option: string, start: string, ofCluster?: string, ofCatalog?: string, value = ""): string => {
    if (ofCluster && movable.some(({ address }) => isAmong(value, address))) return start + quotedText(now.bootstrap);
    const part = ofCluster ? "bootstrap" : ofCatalog ? "catalog" : "registry";
    const isAt = (place: JobHome): boolean => isAmong(value, ofCluster ? brokersOf(place) : (place[part] ?? ""));
    const address = now[part];
    return address && isAt(home) && (address !== home[part] || !isAt(now)) ? start + quotedText(address) : option;
  };
  return text.replaceAll(addressOption, move);
}
