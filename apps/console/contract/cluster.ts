// GET api/brokers, api/quorum, api/moves, api/copies, api/transactions, api/features, api/clients: the brokers and controllers, and what goes on in them.
import type { Failure, Part, Permission, Place } from "./common.ts";

export interface BrokersPage {
  readonly brokers: Part<readonly BrokerRow[]>;
  readonly disks: Part<readonly DiskRow[]>;
  readonly canChange: Permission;
}

export interface BrokerRow {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly isController: boolean;
  /** Whether the controller has fenced the broker. Null if the cluster does not say it. */
  readonly isFenced: boolean | null;
  readonly leads: number | null;
  readonly replicas: number | null;
  readonly behind: number | null;
  readonly bytes: number | null;
  /** Why the broker does not answer; null if it does. */
  readonly error: Failure | null;
}

export interface DiskRow {
  readonly broker: number;
  readonly path: string;
  readonly totalBytes: number | null;
  readonly freeBytes: number | null;
  readonly usedBytes: number;
  readonly replicas: number;
  /** When the disk will be full if it goes on filling as in the last hour. Null: it is not filling, or that is not known yet. */
  readonly fullAtMs: number | null;
  readonly error: Failure | null;
}

export interface QuorumPage {
  readonly leader: number;
  readonly epoch: number;
  readonly committed: number;
  readonly nodes: readonly {
    readonly id: number;
    readonly role: "leader" | "voter" | "observer";
    readonly end: number;
    readonly behind: number;
    readonly caughtUpMs: number | null;
  }[];
}

/** `GET api/moves`: replicas that are being moved to other brokers. */
export interface MovesPage {
  readonly moves: readonly (Place & {
    readonly adding: readonly number[];
    readonly removing: readonly number[];
    readonly doneBytes: number | null;
    readonly totalBytes: number | null;
    readonly directories: BalancerMove["directories"];
    /** Null: the move is an operator's. */
    readonly reason: string | null;
    readonly stuck: string | null;
  })[];
  readonly balancer: "absent" | "hidden" | "stopped" | "running";
  readonly status: {
    readonly mode: string;
    readonly throttleBytesPerSecond: number | null;
    readonly planned: readonly BalancerMove[];
    readonly plannedCount: number;
    readonly plannedBytes: number;
    readonly obstacles: readonly { readonly reason: string }[];
    readonly obstacleCount: number;
  } | null;
  readonly drains: readonly { readonly brokerId: number; readonly paths: readonly string[] | null }[];
  /** The latest first. */
  readonly finished: readonly (BalancerMove & {
    readonly number: number;
    readonly endedMs: number;
    readonly failure: string | null;
  })[];
}

export interface BalancerMove extends Place {
  readonly from: readonly number[];
  readonly replicas: readonly number[];
  readonly directories: readonly { readonly brokerId: number; readonly path: string }[];
  readonly bytes: number;
  readonly reason: string;
}

/** `GET api/copies`: the standbys and backups that report to this cluster. */
export interface CopiesPage {
  /** Whether the user may not read the topic that has their reports. */
  readonly isHidden: boolean;
  readonly copies: readonly CopyRow[];
}

export interface CopyRow {
  readonly kind: "standby" | "backup" | "restore";
  readonly title: string;
  readonly isRunning: boolean;
  readonly topicCount: number;
  readonly lagRecords: number;
  /** Null until the first copy is complete. */
  readonly lagSeconds: number | null;
  readonly isLagging: boolean;
  /** The earliest time that a backup reaches. */
  readonly oldestMs: number | null;
  /** A standby's topics, those that are furthest behind first. */
  readonly topics: readonly { readonly name: string; readonly behindCount: number; readonly stoppedCount: number }[];
  readonly notices: readonly {
    readonly kind: "missing" | "repeated" | "doubtful";
    readonly text: string;
    readonly nextStep: string;
  }[];
}

export interface TransactionsPage {
  readonly transactions: readonly TransactionRow[];
  /** Why some brokers did not answer. The transactions that they coordinate are missing. */
  readonly errors: readonly Failure[];
}

export interface TransactionRow {
  readonly id: string;
  readonly state: string;
  readonly producerId: string;
  readonly coordinator: number;
  /** When the transaction began. Null if no transaction is open, or if its beginning is not known. */
  readonly startedMs: number | null;
  readonly timeoutMs: number | null;
  readonly partitions: readonly Place[];
  readonly error: Failure | null;
}

export interface FeaturesPage {
  readonly features: readonly {
    readonly name: string;
    readonly level: number;
    readonly min: number | null;
    readonly max: number | null;
  }[];
}

/** `GET api/clients`: what the metrics of the MQTT gateway and of the REST proxy tell about the clients of these two services. */
export interface ClientsPage {
  readonly mqtt: Part<GatewayFigures> | null;
  readonly rest: Part<GatewayFigures> | null;
}

/** Figures, each with a name that users understand, such as `connected clients`. */
export interface GatewayFigures {
  readonly figures: readonly { readonly name: string; readonly value: number }[];
}
