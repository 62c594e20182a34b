// Checks a statement that changes the catalog, and turns it into a command. Nothing is changed yet.

import { refusal } from "../base/errors.ts";
import { quotedName, typeText } from "../base/types.ts";
import { type PersistentQuery, sourceNamed } from "../catalog/catalog.ts";
import { resolveType } from "../catalog/types.ts";
import { hasExtensions } from "../plan/base/environment.ts";
import type { Statement, StatementOf } from "../syntax/statements.ts";
import { plainTypes } from "../syntax/types.ts";
import { type Change, queryList, type StatementEnvironment } from "./change.ts";
import { commandId, prepareAlter, prepareCreateSource, typeTitle } from "./declare.ts";
import { prepareCreateAs, prepareInsertSelect } from "./derive.ts";
import { checkWritable, subjectsOf } from "./topics.ts";
import { noChange } from "./unchanged.ts";

const preparers = {
  createSource: prepareCreateSource,
  createAs: prepareCreateAs,
  insertSelect: prepareInsertSelect,
  alter: prepareAlter,
  drop: prepareDrop,
  createType: prepareCreateType,
  dropType: prepareDropType,
  terminate: prepareQueryControl,
  pause: prepareQueryControl,
  resume: prepareQueryControl,
};

export type ChangeStatement = StatementOf<keyof typeof preparers>;

export const isChange = (statement: Statement): statement is ChangeStatement =>
  Object.hasOwn(preparers, statement.kind);

/** Checks a statement, and returns its command and its effects. Rejects with an SqlError if it is refused. */
export async function prepareChange(statement: ChangeStatement, environment: StatementEnvironment): Promise<Change> {
  const prepare: (statement: never, environment: StatementEnvironment) => Change | Promise<Change> =
    preparers[statement.kind];
  return prepare(statement as never, environment);
}

/** Prepares DROP STREAM or DROP TABLE. The source's own query ends with it, but no other query may use it. */
async function prepareDrop(
  { at, deletesTopic, ifExists, name, text, type }: StatementOf<"drop">,
  environment: StatementEnvironment,
): Promise<Change> {
  const { catalog } = environment;
  const id = commandId(type, name, "drop");
  if (ifExists && !catalog.sources.has(name))
    return { id, command: null, message: `${name} does not exist.`, effects: {} };
  const source = sourceNamed(catalog, name, at);
  if (source.type !== type) throw refusal(`${name} is a ${source.type.toLowerCase()}. Write DROP ${source.type}.`, at);
  const definingQuery = catalog.definingQueryOf(name);
  const dependentQueries = [...new Set([...catalog.readersOf(name), ...catalog.writersOf(name)])].filter(
    (query) => query !== definingQuery,
  );
  if (dependentQueries.length > 0)
    throw refusal(
      `These queries use ${name}: ${await queryList(dependentQueries, environment)}. Drop what they make, or terminate them, first.`,
      at,
    );
  const endedIds = [...new Set([definingQuery, catalog.rebuilderOf(name)])].flatMap((query) => query?.id ?? []);
  const command = { statement: text, dropSource: name, terminate: endedIds.length === 0 ? undefined : endedIds };
  const message = `${typeTitle(type)} ${quotedName(name)} (topic: ${source.topic}) was dropped.`;
  if (!deletesTopic) return { id, command, message, effects: {} };
  checkWritable(source);
  const other = [...catalog.sources.values()].find((each) => each !== source && each.topic === source.topic);
  // The message may name the other source, because a user who can see one source of a topic can see all of them.
  if (other !== undefined)
    throw refusal(`${other.name} has the topic ${source.topic} too. Drop it first, or omit DELETE TOPIC.`, at);
  return { id, command, message, effects: { deleteTopic: source.topic, deleteSubjects: subjectsOf(source) } };
}

const typesMax = 1000;

/**
 * Prepares CREATE TYPE. Repeating an equal definition changes nothing, unless our additions to ksqlDB are switched off,
 * in which case it is refused like any name that is taken.
 */
function prepareCreateType(statement: StatementOf<"createType">, environment: StatementEnvironment): Change {
  const { catalog } = environment;
  const { at, ifNotExists, text } = statement;
  const name = statement.name.toUpperCase();
  const id = `type/${name}/create`;
  if (ifNotExists && catalog.types.has(name))
    return { id, command: null, message: `The type ${name} exists already.`, effects: {} };
  const type = typeText(resolveType(statement.type, catalog.types));
  const existing = catalog.types.get(name);
  if (existing !== undefined && typeText(existing) === type && hasExtensions(environment)) return noChange(id, name);
  if (catalog.types.has(name) || plainTypes.has(name))
    throw refusal(`There is a type ${name} already. Choose another name.`, at);
  if (catalog.types.size >= typesMax)
    throw refusal(`There are ${typesMax} types, which is the limit. Drop one first.`, at);
  return {
    id,
    command: { statement: text, type: { name, type } },
    message: `The type ${name} stands for ${type}.`,
    effects: {},
  };
}

function prepareDropType(statement: StatementOf<"dropType">, { catalog }: StatementEnvironment): Change {
  const name = statement.name.toUpperCase();
  const id = `type/${name}/drop`;
  if (catalog.types.has(name))
    return {
      id,
      command: { statement: statement.text, dropType: name },
      message: `The type ${name} was dropped.`,
      effects: {},
    };
  if (statement.ifExists) return { id, command: null, message: `The type ${name} does not exist.`, effects: {} };
  throw refusal(`There is no type ${name}. SHOW TYPES lists them.`, statement.at);
}

const pastTense = { terminate: "terminated", pause: "paused", resume: "resumed" };

/**
 * Prepares TERMINATE, PAUSE or RESUME of one query or, if `queryId` is null, of ALL. `skip` is the id of the failed
 * record that RESUME … SKIP passes over.
 */
function prepareQueryControl(
  { at, kind, queryId, skip, text }: StatementOf<"terminate" | "pause" | "resume">,
  { catalog }: StatementEnvironment,
): Change {
  // A query without a sink keeps a SOURCE TABLE, and ends only when that is dropped.
  const mayChange = ({ sink }: PersistentQuery) => kind !== "terminate" || sink !== null;
  const named = queryId === null ? null : catalog.queries.get(queryId.toUpperCase());
  if (named === undefined) throw refusal(`There is no query ${queryId}. SHOW QUERIES lists them.`, at);
  if (named !== null && !mayChange(named))
    throw refusal(`${named.id} keeps a SOURCE TABLE. Drop the table to end it.`, at);
  if (skip !== undefined && !/^[\w.-]{1,300}[@#]\w{1,40}$/.test(skip))
    throw refusal(
      `'${skip.slice(0, 80)}' is not the id of a record. EXPLAIN ${queryId} shows the one that has failed.`,
      at,
    );
  const ids = (named === null ? [...catalog.queries.values()].filter(mayChange) : [named]).map(({ id }) => id);
  const message = named === null ? `${ids.length} queries ${pastTense[kind]}.` : `Query ${pastTense[kind]}.`;
  return {
    id: `${kind}/${named?.id ?? "ALL"}/execute`,
    command: { statement: text, [kind]: ids, skip },
    message,
    effects: {},
  };
}
