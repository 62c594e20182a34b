// Lets stored jobs follow their gateway's cluster and registry to new addresses. A job's script notes where these were
// when it was stored. If the same cluster is elsewhere after a restart, the tables that had the old addresses get the
// new ones.
import { isAmong } from "../connectors/addresses.ts";
import { quotedText } from "../syntax/text.ts";

export interface JobHome {
  readonly clusterId: string;
  /** The brokers, as `host:port,…`. */
  readonly bootstrap: string;
  /** The Schema Registry's address; empty if there is none. */
  readonly registry: string;
}

interface PlacedScript {
  readonly statements?: readonly string[];
  readonly home?: JobHome;
}

/**
 * The options with the address of a cluster or of a registry, as they stand in the CREATE TABLE of a job's script: each
 * on its own line.
 */
const addressOption =
  /^( {2}'(?:(properties\.bootstrap\.servers)|[\w.-]*-confluent\.(?:schema-registry\.)?url)' = )'([^']*)'/gm;

export const withHome = (script: string, home: JobHome): string =>
  JSON.stringify({ ...(JSON.parse(script) as PlacedScript), home });

/**
 * Returns the script with the addresses of `now` in place of those of its home. A script of another cluster stays as it
 * is.
 */
export function movedHome(script: string, now: JobHome): string {
  const stored = JSON.parse(script) as PlacedScript;
  const { home, statements } = stored;
  if (statements === undefined || home?.clusterId !== now.clusterId) return script;
  const move = (option: string, start: string, ofCluster: string | undefined, value: string): string => {
    const part = ofCluster === undefined ? "registry" : "bootstrap";
    const hasMoved = now[part] !== "" && now[part] !== home[part] && isAmong(value, home[part]);
    return hasMoved ? start + quotedText(now[part]) : option;
  };
  return JSON.stringify({ ...stored, statements: statements.map((text) => text.replaceAll(addressOption, move)) });
}
