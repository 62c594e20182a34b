// A store as the topology declares it. Its serdes may be missing: the store then gets the application's default serdes.
import type { Serde } from "@blumfeld/client";
import type { CustomStateStore } from "../stores/custom-store.ts";
import type { StoreOptions } from "../stores/options.ts";

type Undecided<Options> = Options extends unknown
  ? Omit<Options, "key" | "value"> & {
      /** The serdes of the key and the value. Null: the application's default. */
      readonly key: Serde<unknown> | null;
      readonly value: Serde<unknown> | null;
      /** Whether the store has the format of the option `defaultStoreFormat`, as the stores of tables do. */
      readonly followsDefaultFormat?: true;
      /** Whether it has the results of `count` or `aggregate`, to which repeated input would be added again. */
      readonly accumulates?: boolean;
      /** The topic from which the store is restored, if it has no changelog because it is a table of this topic. */
      readonly sourceTopic?: string;
    }
  : never;

/** A store of the program's own class. */
interface CustomStoreDefinition {
  readonly kind: "custom";
  readonly name: string;
  readonly create: () => CustomStateStore;
  /** Only queries by key and stores that are restored from another topic need these serdes. The store itself reads and writes bytes. */
  readonly key: Serde<unknown> | null;
  readonly value: Serde<unknown> | null;
  readonly logging?: boolean | Readonly<Record<string, string>>;
  readonly accumulates?: boolean;
  readonly type?: undefined;
  readonly caching?: false;
  readonly sourceTopic?: string;
}

export type StoreDefinition = Undecided<StoreOptions<unknown, unknown>> | CustomStoreDefinition;
