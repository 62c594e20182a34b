// GET api/session, POST api/login, POST api/logout: who uses the page, and which cluster and services it shows.
import type { Failure, Permissions } from "./common.ts";
import type { Overview } from "./overview.ts";

export interface Session {
  /** The time by the service's clock. The page computes ages from it, not from the browser's clock. */
  readonly nowMs: number;
  /** The version of the console. When it changes, the page should be loaded again. */
  readonly consoleVersion: string;
  /** True: the page has to log in with `POST api/login` before any other request is answered. */
  readonly isLoginNeeded: boolean;
  /** How users can log in on the page: with a password, and at an OpenID provider. */
  readonly logins: { readonly hasPassword: boolean; readonly hasProvider: boolean };
  /** Whether the console refuses every change. */
  readonly isReadOnly: boolean;
  /** The user's principal, such as `User:ann`. Null if the console needs no login: the page then has the console's own rights. */
  readonly principal: string | null;
  /** The cluster that the page shows; null while nobody is logged in. */
  readonly cluster: ClusterFacts | null;
  /** All clusters at this address; empty if there is only one. */
  readonly clusters: readonly ClusterLink[];
  readonly services: Services;
  /** What the user may do in the whole cluster. */
  readonly can: Permissions<ClusterAction>;
  /** Features that this cluster does not offer, such as share groups. In place of such a feature, the page shows the reason. */
  readonly missing: readonly MissingFeature[];
}

export interface ClusterLink {
  readonly name: string;
  /** The address of its page, relative to this one. */
  readonly url: string;
  readonly isShown: boolean;
}

export type ClusterAction =
  "createTopic" | "changeSettings" | "changeAccess" | "moveReplicas" | "seeAccess" | "seeCluster";

export interface ClusterFacts {
  readonly id: string;
  /** The name from the setting `blumfeld.cluster.label`. Null: show the bootstrap address. */
  readonly label: string | null;
  /** The kind of environment, such as `production`, from `blumfeld.cluster.environment`. The page marks production. */
  readonly environment: string | null;
  readonly bootstrap: string;
  readonly software: "Blumfeld" | "Apache Kafka" | null;
  /** Since when the cluster does not answer; null while it answers. */
  readonly awaySinceMs: number | null;
  readonly brokerCount: number;
}

/** The services around the cluster, such as the Schema Registry. Null: not configured. */
export interface Services {
  readonly registry: ServiceFacts | null;
  readonly catalog: ServiceFacts | null;
  readonly connect: ServiceFacts | null;
  readonly sql: ServiceFacts | null;
  readonly ksql: ServiceFacts | null;
  readonly rest: ServiceFacts | null;
  readonly mqtt: ServiceFacts | null;
}

export interface ServiceFacts {
  /** Why the service, such as the Schema Registry, did not answer the last request. Null if it did, or if no request was sent yet. */
  readonly error: Failure | null;
}

export interface MissingFeature {
  readonly feature:
    | "shareGroups"
    | "streamsGroups"
    | "transactions"
    | "producers"
    | "diskSpace"
    | "quorum"
    | "quotas"
    | "users"
    | "access"
    | "whoChanged";
  /** Why the feature is missing, in a sentence such as "Apache Kafka keeps no record of who changed a setting". */
  readonly reason: string;
}

/**
 * The answers to the first requests of the page. The service writes them into the page's HTML as JSON, in an element with the id `first-answers`. `overview`
 * is null while nobody is logged in.
 */
export interface FirstAnswers {
  readonly session: Session;
  readonly overview: Overview | null;
}

/** The body of `POST api/login`. The answer is a `Session` and a cookie that scripts cannot read. */
export interface Login {
  readonly user: string;
  readonly password: string;
}

/** The answer of `POST api/logout`. */
export interface LoggedOut extends Session {
  /** The address at which the browser ends the login at the OpenID provider too. Null: there is none. */
  readonly providerUrl: string | null;
}
