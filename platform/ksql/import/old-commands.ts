// The records of ksqlDB's command topic, as far as an import reads them.
import type { Properties } from "../base/query-settings.ts";

export class ImportFailure extends Error {
  override readonly name = "ImportFailure";
  readonly nextStep: string;

  constructor(message: string, nextStep = "") {
    super(message);
    this.nextStep = nextStep;
  }
}

export interface OldFormat {
  readonly format: string;
  readonly properties?: Readonly<Record<string, string>>;
}

export interface OldSource {
  readonly "@type": "createStreamV1" | "createTableV1";
  readonly sourceName: string;
  readonly schema: string;
  readonly topicName: string;
  readonly formats: {
    readonly keyFormat: OldFormat;
    readonly valueFormat: OldFormat;
    readonly valueFeatures?: readonly string[];
  };
  readonly timestampColumn?: { readonly column: string; readonly format?: string | null } | null;
  /** The size is in seconds. */
  readonly windowInfo?: { readonly type: string; readonly size?: number | null } | null;
  readonly orReplace?: boolean | null;
  readonly isSource?: boolean | null;
}

export type OldDdl =
  | OldSource
  | { readonly "@type": "dropSourceV1" | "alterSourceV1"; readonly sourceName: string }
  | { readonly "@type": "registerTypeV1" | "dropTypeV1"; readonly typeName: string };

export interface OldQuery {
  readonly queryId: string;
  readonly sources: readonly string[];
  readonly sink?: string | null;
  /** Set if the query has shared a Streams application with others. */
  readonly runtimeId?: string | null;
  readonly physicalPlan?: unknown;
}

export interface OldCommand {
  readonly offset: number;
  readonly statement: string;
  /** What SET had changed, and the server's settings at the time. */
  readonly properties: Properties;
  readonly serverProperties: Properties;
  readonly ddl: OldDdl | null;
  readonly query: OldQuery | null;
}

const versionMax = 18;
const ddlTypes = /^(createStream|createTable|dropSource|alterSource|registerType|dropType)V1$/;

export const isCreation = (ddl: OldDdl | null): ddl is OldSource => ddl?.["@type"].startsWith("create") === true;

const stringsOf = (values: object | null | undefined): Properties =>
  Object.fromEntries(
    Object.entries(values ?? {}).flatMap(([name, value]) => (value === null ? [] : [[name, String(value)]])),
  );

/**
 * Parses a record of ksqlDB's command topic. Throws an ImportFailure for a record that it does not understand, because
 * a later one may depend on it.
 */
export function oldCommandOf(offset: number, value: Buffer): OldCommand {
  const unreadable = (reason: string) =>
    new ImportFailure(
      `the command at offset ${offset} cannot be imported: ${reason}`,
      "run your statements on a new service id instead",
    );
  let json: {
    statement?: unknown;
    version?: number | null;
    streamsProperties?: object | null;
    originalProperties?: object | null;
    plan?: { ddlCommand?: OldDdl | null; queryPlan?: OldQuery | null } | null;
  };
  try {
    json = Object(JSON.parse(value.toString()));
  } catch {
    throw unreadable("it is not valid JSON");
  }
  const { originalProperties, plan, statement, streamsProperties, version } = json;
  const ddl = plan?.ddlCommand ?? null;
  if (typeof statement !== "string") throw unreadable("it has no statement");
  if ((version ?? 0) > versionMax)
    throw unreadable(`its version is ${version}, and the highest known is ${versionMax}`);
  if (ddl !== null && !ddlTypes.test(ddl["@type"])) throw unreadable(`${ddl["@type"]} is not a known kind of command`);
  if (!plan && !/^\s*(TERMINATE|PAUSE|RESUME|ALTER\s+SYSTEM)\b/i.test(statement))
    throw unreadable("it has no plan, so a very old ksqlDB has written it");
  const properties = stringsOf(streamsProperties);
  const serverProperties = stringsOf(originalProperties);
  return { offset, statement, properties, serverProperties, ddl, query: plan?.queryPlan ?? null };
}

export interface OldStep {
  readonly "@type": string;
  readonly aggregationFunctions?: readonly string[];
}

/** Finds all steps in the JSON of a query's physical plan: the objects whose `@type` is like `streamFilterV1`. */
export function stepsOf(node: unknown): OldStep[] {
  if (typeof node !== "object" || node === null) return [];
  const inner = Object.values(node).flatMap(stepsOf);
  return /^\w+V\d+$/.test((node as OldStep)["@type"] ?? "") ? [node as OldStep, ...inner] : inner;
}
