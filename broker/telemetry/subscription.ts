// One client metrics subscription, from the settings `metrics`, `interval.ms` and `match` of a CLIENT_METRICS resource.
import { commaList, type Uuid } from "@blumfeld/core/base";
import { javaPattern, orPatternError, PatternError } from "@blumfeld/core/java";

/** The client attributes that `match` can use. */
export interface ClientAttributes {
  readonly clientId: string | null;
  readonly clientSoftwareName: string;
  readonly clientSoftwareVersion: string;
  readonly clientSourceAddress: string;
  readonly clientSourcePort: number;
}

export interface Subscription {
  /** Prefixes of metric names; `*` for all metrics. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
  /** The client attributes that the subscription asks for. Every pattern must match the whole attribute; a null pattern matches nothing. */
  readonly match: readonly { readonly attribute: string; readonly pattern: RegExp | null }[];
}

/** Converts the settings of a subscription. The metadata has only validated settings; a `match` entry that still cannot be parsed matches no client. */
export function parseSubscription(settings: ReadonlyMap<string, string>, intervalMsDefault: number): Subscription {
  const match = commaList(settings.get("match")).map((entry) => {
    const equals = entry.indexOf("=");
    return {
      attribute: entry.slice(0, Math.max(equals, 0)).trim(),
      pattern: patternOf(entry.slice(equals + 1).trim()),
    };
  });
  const interval = Number(settings.get("interval.ms"));
  return {
    metrics: commaList(settings.get("metrics")),
    intervalMs: Number.isSafeInteger(interval) && interval > 0 ? interval : intervalMsDefault,
    match,
  };
}

function patternOf(text: string): RegExp | null {
  const pattern = orPatternError(() => javaPattern(text, { isWhole: true, isForRemoteInput: true }));
  return pattern instanceof PatternError ? null : pattern;
}

export function isMatch(subscription: Subscription, clientInstanceId: Uuid, client: ClientAttributes): boolean {
  return subscription.match.every(({ attribute, pattern }) => {
    const value = attributeOf(attribute, clientInstanceId, client);
    return value !== null && pattern?.test(value) === true;
  });
}

function attributeOf(attribute: string, clientInstanceId: Uuid, client: ClientAttributes): string | null {
  switch (attribute) {
    case "client_instance_id":
      return clientInstanceId;
    case "client_id":
      return client.clientId;
    case "client_software_name":
      return client.clientSoftwareName;
    case "client_software_version":
      return client.clientSoftwareVersion;
    case "client_source_address":
      return client.clientSourceAddress;
    case "client_source_port":
      return String(client.clientSourcePort);
    default:
      return null;
  }
}
