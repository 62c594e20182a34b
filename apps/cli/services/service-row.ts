// A row of the service table: what is known about a service before its module is loaded.
import type { Service } from "@blumfeld/service";

export interface ServiceRow {
  readonly name: string;
  /** The service's name for people, such as "Schema Registry". */
  readonly title: string;
  /**
   * The prefix of the `ssl.…` settings for the service's listeners, such as `listeners.https.`. In a service without such a prefix, the listeners use the plain
   * `ssl.…` settings. In a service with one, the plain settings are for its Kafka clients.
   */
  readonly listenerPrefix?: string;
  /**
   * Returns further settings that the service gets with `blum start --secure`, as `NAME=VALUE`. `folder` is the directory that contains the certificate
   * authority's certificate.
   */
  secured?(folder: string): readonly string[];
  /**
   * Returns the settings, as `NAME=VALUE`, by which this service finds the other services that run beside it. The other services are started first. `addressOf`
   * returns a service's address, or null if it does not run.
   */
  neighbours?(addressOf: (name: string) => string | null): readonly string[];
  /**
   * How the service's process treats its heap. `small`: it mostly waits, so it keeps its heap as small as possible. `growthPercent`: it processes many
   * records, and collects garbage whenever its heap has grown by this much.
   */
  readonly heap?: "small" | { readonly growthPercent: number };
  /** Whether the service often has little to do. Its code is then optimized only after it has worked for some seconds, which saves memory until then. */
  readonly isOftenIdle?: boolean;
  load(): Promise<Service>;
}
