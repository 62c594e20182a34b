// Every request that the page sends, with the types of its query, its body and its answer. All paths are relative to the page's own address.
//
// An answer with a status from 400 on has a `Failure` as its body. Other answers have the type `application/json`, and those of `LineRoutes` the type
// `application/x-ndjson`: one JSON value in each line, sent as soon as it is known.
import type { AccessPage, WhoCan } from "./access.ts";
import type { Apply, ApplyLine, Change, Plan } from "./changing.ts";
import type {
  BrokersPage,
  ClientsPage,
  CopiesPage,
  FeaturesPage,
  MovesPage,
  QuorumPage,
  TransactionsPage,
} from "./cluster.ts";
import type { List } from "./common.ts";
import type { ConnectorDraft, ConnectorForm, ConnectorTry, PluginRow } from "./connector-form.ts";
import type { ConnectorPage, ConnectorRow } from "./connectors.ts";
import type { DamagePage } from "./damage.ts";
import type { GroupPage, GroupRow } from "./groups.ts";
import type { KsqlQueryList, KsqlQueryPage } from "./ksql.ts";
import type { Changes, Checks, DiagnosisRoute, Overview, Picture } from "./overview.ts";
import type { Pipeline } from "./pipeline.ts";
import type {
  Decoding,
  Download,
  DownloadRequest,
  RecordForm,
  RecordPage,
  RecordsLine,
  RecordsRequest,
  Strip,
  StripRequest,
  TextPage,
} from "./records.ts";
import type { SchemaCandidate, SchemaPage, SchemaVerdict, SubjectRow } from "./schemas.ts";
import type { LoggedOut, Login, Session } from "./session.ts";
import type { ComparedTopics, SettingsOwner, SettingsPage } from "./settings.ts";
import type { JobList, JobPage, QueryPage, QueryRequest, SqlDialect } from "./sql.ts";
import type { SqlNames } from "./sql-names.ts";
import type { TablesPage } from "./tables.ts";
import type { TopicPage, TopicRow } from "./topics.ts";
import type { VerifyLine, VerifyRequest } from "./verify.ts";

interface Since {
  /** The `version` of the list that the page already has. The answer then has only the rows that have changed since that version. */
  readonly since?: string;
}

interface RecordPlace {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** The requests that only read, by their path. `query` is sent behind `?`. */
export interface GetRoutes {
  readonly "api/session": { readonly query: object; readonly answer: Session };
  readonly "api/overview": { readonly query: object; readonly answer: Overview };
  readonly "api/pipeline": { readonly query: object; readonly answer: Pipeline };
  readonly "api/checks": { readonly query: object; readonly answer: Checks };
  readonly "api/picture": { readonly query: object; readonly answer: Picture };
  readonly "api/changes": { readonly query: { readonly since: number }; readonly answer: Changes };
  readonly "api/topics": { readonly query: Since; readonly answer: List<TopicRow> };
  readonly "api/topic": { readonly query: { readonly name: string }; readonly answer: TopicPage };
  readonly "api/settings": {
    readonly query: { readonly type: SettingsOwner; readonly name: string };
    readonly answer: SettingsPage;
  };
  readonly "api/compare": { readonly query: { readonly topics: string }; readonly answer: ComparedTopics };
  readonly "api/groups": { readonly query: Since; readonly answer: List<GroupRow> };
  readonly "api/group": { readonly query: { readonly id: string }; readonly answer: GroupPage };
  readonly "api/record": {
    readonly query: RecordPlace & { readonly key?: Decoding; readonly value?: Decoding };
    readonly answer: RecordPage;
  };
  readonly "api/text": {
    readonly query: RecordPlace & {
      readonly part: "key" | "value" | "header";
      /** Which header of the record, counted from 0. */
      readonly header?: number;
      readonly decode?: Decoding;
      readonly at?: number;
    };
    readonly answer: TextPage;
  };
  readonly "api/form": {
    readonly query: { readonly topic: string; readonly part: "key" | "value" };
    readonly answer: RecordForm;
  };
  readonly "api/subjects": { readonly query: Since; readonly answer: List<SubjectRow> };
  readonly "api/schema": {
    readonly query: { readonly subject: string; readonly v?: number; readonly with?: number };
    readonly answer: SchemaPage;
  };
  readonly "api/tables": { readonly query: object; readonly answer: TablesPage };
  readonly "api/jobs": { readonly query: object; readonly answer: JobList };
  readonly "api/job": { readonly query: { readonly id: string }; readonly answer: JobPage };
  readonly "api/sql-names": {
    readonly query: { readonly dialect: SqlDialect; readonly table?: string };
    readonly answer: SqlNames;
  };
  readonly "api/ksql-queries": { readonly query: object; readonly answer: KsqlQueryList };
  readonly "api/ksql-query": { readonly query: { readonly id: string }; readonly answer: KsqlQueryPage };
  readonly "api/connectors": { readonly query: Since; readonly answer: List<ConnectorRow> };
  readonly "api/connector": { readonly query: { readonly name: string }; readonly answer: ConnectorPage };
  readonly "api/plugins": { readonly query: object; readonly answer: readonly PluginRow[] };
  readonly "api/access": { readonly query: object; readonly answer: AccessPage };
  readonly "api/who-can": {
    readonly query: {
      readonly principal?: string;
      readonly type?: string;
      readonly name?: string;
      readonly operation?: string;
    };
    readonly answer: WhoCan;
  };
  readonly "api/brokers": { readonly query: object; readonly answer: BrokersPage };
  readonly "api/quorum": { readonly query: object; readonly answer: QuorumPage };
  readonly "api/topic-hot": DiagnosisRoute;
  readonly "api/group-why": DiagnosisRoute;
  readonly "api/damage": { readonly query: object; readonly answer: DamagePage };
  readonly "api/copies": { readonly query: object; readonly answer: CopiesPage };
  readonly "api/moves": { readonly query: object; readonly answer: MovesPage };
  readonly "api/transactions": { readonly query: object; readonly answer: TransactionsPage };
  readonly "api/features": { readonly query: object; readonly answer: FeaturesPage };
  readonly "api/clients": { readonly query: object; readonly answer: ClientsPage };
}

/** The `POST` requests, whose body is JSON. Only `api/apply`, `api/login` and `api/logout` change anything. */
export interface PostRoutes {
  readonly "api/login": { readonly body: Login; readonly answer: Session };
  readonly "api/logout": { readonly body: object; readonly answer: LoggedOut };
  /** Begins a login at the OpenID provider. The browser goes to `url`, and comes back to the page at `hash`. */
  readonly "api/oidc/login": { readonly body: { readonly hash: string }; readonly answer: { readonly url: string } };
  readonly "api/changes": { readonly body: Picture; readonly answer: Changes };
  readonly "api/strip": { readonly body: StripRequest; readonly answer: Strip };
  readonly "api/downloads": { readonly body: DownloadRequest; readonly answer: Download };
  readonly "api/schema-check": { readonly body: SchemaCandidate; readonly answer: SchemaVerdict };
  readonly "api/connector-form": { readonly body: ConnectorDraft; readonly answer: ConnectorForm };
  readonly "api/connector-try": { readonly body: ConnectorDraft; readonly answer: ConnectorTry };
  readonly "api/query": { readonly body: QueryRequest; readonly answer: QueryPage };
  readonly "api/plan": { readonly body: Change; readonly answer: Plan };
}

/** The requests whose answer comes as lines of JSON, one after the other. */
export interface LineRoutes {
  readonly "api/records": { readonly body: RecordsRequest; readonly line: RecordsLine };
  readonly "api/verify": { readonly body: VerifyRequest; readonly line: VerifyLine };
  readonly "api/apply": { readonly body: Apply; readonly line: ApplyLine };
}

/** The page has to send this header with every request that is not `GET`. A page of another site cannot send it. */
export const requestHeaders = { "content-type": "application/json" } as const;
