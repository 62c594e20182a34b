// What a consumer gives to each of its runs.
import type { Consumer as Client } from "@blumfeld/client";
import type { Instrumentation } from "../base/instrumentation.ts";
import type { ResolvedRetry } from "../base/retry.ts";
import type { ConsumerRunConfig } from "../types/consumer.ts";
import type { Logger } from "../types/logger.ts";
import type { LocalMembers } from "./local-members.ts";
import type { Pauses } from "./pauses.ts";
import type { Seeks } from "./seeks.ts";

export interface RunParts {
  readonly client: Client;
  readonly config: ConsumerRunConfig;
  readonly groupId: string;
  /** The subscribed topics. `fromBeginning` says at which end a partition without a committed offset starts. */
  readonly topics: ReadonlyMap<string, { readonly fromBeginning: boolean }>;
  readonly heartbeatInterval: number;
  /** The longest wait for a handler when the run ends or the group rebalances. */
  readonly rebalanceTimeout: number;
  readonly retry: ResolvedRetry;
  readonly pauses: Pauses;
  readonly seeks: Seeks;
  readonly startOffsets: Map<string, number>;
  readonly members: LocalMembers;
  readonly events: Instrumentation;
  readonly logger: Logger;
  /** Called after the run has ended because of an error. */
  onCrash(error: Error): void;
}
