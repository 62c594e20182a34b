// What a connector uses outside of itself. If the connector has an owner, the owner needs a right for each place.

/** `setting`: the name of the setting that leads to the place. */
export type Place = { readonly setting: string } & (
  | { readonly kind: "file"; readonly path: string; readonly operation: "read" | "write" }
  /** `isBroker`: a Kafka client connects to it, so it needs no right if it belongs to the worker's cluster. */
  | { readonly kind: "host"; readonly host: string; readonly port: number | null; readonly isBroker?: boolean }
  /** A secret of the worker's machine, or code that the worker runs. `name` is that of the resource in the ACL. */
  | { readonly kind: "config-provider" | "function"; readonly name: string }
  /** Something of the worker that only administrators may use. `use` follows the setting's name: "reads standard input". */
  | { readonly kind: "worker"; readonly use: string }
  | {
      readonly kind: "kafka";
      readonly type: "topic" | "group" | "transactional-id";
      readonly names: readonly string[];
      readonly operation: "read" | "write";
      /** The connector's settings for the client that uses them, which may name another cluster or login. */
      readonly client: ReadonlyMap<string, string>;
      /** What a user without the right should do, if not ask for it. */
      readonly hint?: string;
    }
);

/** The place of a server. A name that is no host's may lead anywhere, such as to a socket in the worker's file system. */
export function hostPlace(setting: string, host: string, port: number | null): Place {
  if (/^([\w.-]+|[\da-f:.]+)$/i.test(host)) return { setting, kind: "host", host, port };
  return { setting, kind: "worker", use: "names something other than a host" };
}
