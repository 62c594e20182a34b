// POST /ksql. All statements of a request are tried on a copy of the catalog before the first one takes effect.
import { answer } from "@blumfeld/service";
import { refusal } from "../base/errors.ts";
import { type Catalog, sourceNamed } from "../catalog/catalog.ts";
import {
  type ChangeStatement,
  ClusterDraft,
  isChange,
  isWrite,
  prepareChange,
  prepareWrite,
  recordEncoder,
  type Session,
  type StatementEnvironment,
} from "../engine/index.ts";
import { type Statement, statementsOf } from "../syntax/index.ts";
import { apiError, StatementError } from "./base/errors.ts";
import { type ApiCall, checkVisible, planEnvironment, type Script, shownText } from "./base/request.ts";
import { assertSchema, assertTopic } from "./entities/assertions.ts";
import { createConnector, describeConnector, dropConnector, warning } from "./entities/connectors.ts";
import { describeFunction, show } from "./entities/lists.ts";
import { explainQuery, explainStatement } from "./entities/queries.ts";
import { describeSources } from "./entities/sources.ts";

interface Step {
  readonly statement: Statement;
  /** The session in which the statement runs. */
  readonly session: Session;
}

/** Handles POST /ksql. If a statement fails after the dry run, its error has the results of those before it. */
export async function runStatements(script: Script, call: ApiCall) {
  const steps = await dryRun(script, call);
  const entities: object[] = [];
  for (const step of steps) {
    const statementText = shownText(step.statement.text);
    try {
      const entity = await execute(step, call);
      if (entity !== null) entities.push({ warnings: [], ...entity, statementText });
    } catch (error) {
      throw new StatementError(error, statementText, entities);
    }
  }
  const changesSomething = ({ statement }: Step) =>
    isChange(statement) || ["createConnector", "dropConnector", "alterSystem"].includes(statement.kind);
  return answer({ body: entities, isAudited: steps.some(changesSomething) });
}

/**
 * Parses and checks all statements of a script without any effect, each against the catalog that those before it leave.
 */
async function dryRun({ session: first, text }: Script, call: ApiCall): Promise<Step[]> {
  const steps: Step[] = [];
  const draft = new ClusterDraft(call.access.cluster);
  let session = first;
  let { catalog } = call.backend;
  for (const part of statementsOf(text)) {
    try {
      const step = { statement: session.parse(part), session };
      // The number for a new query's id is not known yet. A negative one stands in for it, and cannot clash with a real
      // one.
      catalog = await dryRunStep(step, catalog, draft, -1 - steps.length, call);
      session = session.with(step.statement) ?? session;
      steps.push(step);
    } catch (error) {
      throw new StatementError(error, shownText(`${part.text};`));
    }
  }
  return steps;
}

/** Checks one statement, and adds its effects to `draft`. Returns the catalog as it will be after the statement. */
async function dryRunStep(
  step: Step,
  catalog: Catalog,
  draft: ClusterDraft,
  queryNumber: number,
  call: ApiCall,
): Promise<Catalog> {
  const { session, statement } = step;
  const { access, backend } = call;
  if (statement.kind === "query" || statement.kind === "print")
    throw apiError("queryEndpoint", "SELECT and PRINT return rows. Send them to /query or /query-stream.");
  if (statement.kind === "assertValues" || statement.kind === "assertTombstone" || statement.kind === "assertSource")
    throw refusal("This ASSERT belongs in a test. Run the script with `blum ksql test`.", statement.at);
  // This checks against the stored catalog, so the sources that the script itself creates always pass.
  await checkVisible(statement, backend.catalog, call);
  if (statement.kind === "set") backend.checkProperty(statement.name, statement.value);
  if (statement.kind === "unset") backend.checkProperty(statement.name);
  if (statement.kind === "describe") sourceNamed(catalog, statement.name, statement.at);
  if (isWrite(statement)) prepareWrite(statement, planEnvironment(call, session, catalog), backend.runOf("insert"));
  if (!isChange(statement) || (await terminatedPushId(statement, catalog, call)) !== undefined) return catalog;
  const change = await prepareChange(statement, statementEnvironment(session, catalog, draft, queryNumber, call));
  if (change.command === null) return catalog;
  await access.check(change, catalog);
  draft.add(change.effects);
  return catalog.with(change.command);
}

/**
 * Collects what preparing a statement needs: the session's settings, the catalog, the cluster as earlier statements
 * will leave it (`draft`), the number for a new query's id, and what this user may see and owns.
 */
export function statementEnvironment(
  session: Session,
  catalog: Catalog,
  draft: ClusterDraft,
  queryNumber: number,
  call: ApiCall,
): StatementEnvironment {
  const { defaults, properties } = session;
  return {
    ...planEnvironment(call, session, catalog),
    catalog,
    draft,
    defaults,
    properties,
    queryNumber,
    visibleSources: () => call.access.visibleSources(catalog),
    owns: (source) => call.access.owns?.(source) !== false,
  };
}

/**
 * Returns the id of the push query that a TERMINATE names. Undefined for a persistent query, and for other statements.
 */
async function terminatedPushId(
  statement: Statement,
  catalog: Catalog,
  { access }: ApiCall,
): Promise<string | undefined> {
  const named = statement.kind === "terminate" ? statement.queryId?.toUpperCase() : undefined;
  if (named === undefined || catalog.queries.has(named)) return undefined;
  return (await access.pushQueries()).find(({ id }) => id.toUpperCase() === named)?.id;
}

const currentStatus = (commandId: string, message: string, queryId: string | null, commandSequenceNumber: number) => ({
  "@type": "currentStatus",
  commandId,
  commandStatus: { status: "SUCCESS", message, queryId },
  commandSequenceNumber,
});

/** Performs a statement that changes the catalog, or that terminates a push query, and returns its entity. */
async function executeChange(statement: ChangeStatement, session: Session, call: ApiCall): Promise<object> {
  const { access, backend } = call;
  const pushId = await terminatedPushId(statement, backend.catalog, call);
  if (pushId !== undefined)
    return { "@type": "terminate_query", queryId: pushId, wasTerminated: await access.closePush(pushId) };
  const {
    command,
    id,
    message,
    sequenceNumber,
    unchanged,
    warnings = [],
  } = await access.change((catalog, queryNumber) =>
    prepareChange(
      statement,
      statementEnvironment(session, catalog, new ClusterDraft(access.cluster), queryNumber, call),
    ),
  );
  // CREATE … IF NOT EXISTS of an existing name gives a warning. A repeated statement (`unchanged`) gives a success.
  if (command === null && unchanged === undefined && statement.kind.startsWith("create")) return warning(message);
  const status = currentStatus(id, message, command?.query?.id ?? unchanged?.queryId ?? null, sequenceNumber);
  return { ...status, warnings: warnings.map((text) => ({ message: text })) };
}

/** Performs one statement, and returns its entity for the response. Null for the statements that have none. */
async function execute({ session, statement }: Step, call: ApiCall): Promise<object | null> {
  const { access, backend } = call;
  if (isChange(statement)) return executeChange(statement, session, call);
  if (isWrite(statement)) {
    const { records, source } = prepareWrite(
      statement,
      planEnvironment(call, session, backend.catalog),
      backend.runOf("insert"),
    );
    await access.produce(await Promise.all(records.map(recordEncoder(source, access.cluster.registry))));
    return null;
  }
  switch (statement.kind) {
    case "show":
      return show(statement, session, call);
    case "describe": {
      const { name } = sourceNamed(backend.catalog, statement.name, statement.at);
      const [sourceDescription] = await describeSources((source) => source.name === name, statement.isExtended, call);
      return { "@type": "sourceDescription", sourceDescription };
    }
    case "describeAll":
      return {
        "@type": "source_descriptions",
        sourceDescriptions: await describeSources(({ type }) => type === statement.type, statement.isExtended, call),
      };
    case "describeFunction":
      return describeFunction(statement, backend.functions);
    case "explainQuery":
      return { "@type": "queryDescription", queryDescription: await explainQuery(statement, call) };
    case "explain":
      return {
        "@type": "queryDescription",
        queryDescription: await explainStatement(statement.statement, session, call),
      };
    case "createConnector":
      return createConnector(statement, call);
    case "dropConnector":
      return dropConnector(statement, call);
    case "describeConnector":
      return describeConnector(statement, call);
    case "assertTopic":
      return assertTopic(statement, call);
    case "assertSchema":
      return assertSchema(statement, call);
    case "alterSystem": {
      const { name, text, value } = statement;
      return currentStatus(
        `cluster/${name}/alter`,
        `New queries get ${name}=${value}.`,
        null,
        await access.alterSystem(name, value, text),
      );
    }
    default:
      return null;
  }
}
