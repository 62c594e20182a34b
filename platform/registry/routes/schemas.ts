// The registry's routes below /schemas. They find schemas by id, by GUID or by the beginning of a subject's name, whichever subject has them.
import { refusals } from "../refusals.ts";
import { guidOf } from "../state/fingerprint.ts";
import type { SchemaVersion } from "../state/schema-record.ts";
import { allContexts, defaultContext, splitSubject } from "../state/subject.ts";
import { schemaAnswer, schemaContentAnswer, tagsAnswer, textIn } from "./answers.ts";
import type { Call } from "./call.ts";
import { PlainText, type Route, reading } from "./route.ts";
import { subjectsWithPrefix } from "./subjects.ts";

const formatOf = (call: Call) => ({ format: call.text("format"), referenceFormat: call.text("referenceFormat") });

/**
 * The versions that have the id in the path. If the request names no context, the default context is searched first and then the others. The first context that
 * has the id counts.
 */
export function versionsWithId(call: Call): readonly SchemaVersion[] {
  const { state } = call.registry;
  const text = call.param("id");
  const id = /^\d{1,10}$/.test(text) ? Number(text) : -1;
  const context = call.contextAsked;
  const contexts = context === defaultContext ? state.contextNames() : [context];
  for (const name of contexts) {
    const found = state.versionsWithId(name, id);
    if (found.length > 0) return found;
  }
  throw refusals.schemaIdNotFound(text);
}

function shownWithId(call: Call): readonly SchemaVersion[] {
  const versions = versionsWithId(call).filter(call.shown.version);
  if (versions.length === 0) throw refusals.schemaIdNotFound(call.param("id"));
  return versions;
}

function schemaById(call: Call): unknown {
  const versions = shownWithId(call);
  const subject = call.text("subject");
  const ofSubject = subject === null ? undefined : versions.findLast((one) => one.subject === call.inContext(subject));
  const shown = ofSubject ?? versions[0]!;
  return {
    ...schemaContentAnswer(call.registry, shown, formatOf(call)),
    ...tagsAnswer(call.registry, shown, call.all("findTags")),
    ...(ofSubject === undefined ? {} : { subject: ofSubject.subject, version: ofSubject.version }),
    ...(call.flag("fetchMaxId") ? { maxId: call.registry.state.idMax(splitSubject(shown.subject).context) } : {}),
  };
}

/** The subjects and versions in which the schema with this id is registered. */
function usesOf(call: Call): SchemaVersion[] {
  const subject = call.text("subject");
  return shownWithId(call).filter(
    (one) => (call.flag("deleted") || !one.deleted) && (subject === null || one.subject === call.inContext(subject)),
  );
}

/** The versions of all contexts that have the GUID in the path. */
export function usesOfGuid(call: Call): SchemaVersion[] {
  const { state } = call.registry;
  const guid = call.param("guid").toLowerCase();
  return state.contextNames().flatMap((context) => {
    const id = state.idOf(context, guid);
    return id === null ? [] : state.versionsWithId(context, id).filter((one) => guidOf(one) === guid);
  });
}

function schemaByGuid(call: Call): unknown {
  const use = usesOfGuid(call).find(call.shown.version);
  if (use === undefined) throw refusals.schemaIdNotFound(call.param("guid"));
  return schemaContentAnswer(call.registry, use, formatOf(call));
}

function listSchemas(call: Call): unknown {
  const { registry } = call;
  const ruleType = call.text("ruleType");
  const hasRule = ({ ruleSet }: SchemaVersion): boolean =>
    [ruleSet?.migrationRules, ruleSet?.domainRules, ruleSet?.encodingRules].some((rules) =>
      rules?.some(({ type }) => type === ruleType),
    );
  const subjects = subjectsWithPrefix(call, allContexts);
  const found = subjects.flatMap((subject) => {
    const versions = registry.state.versionsOf(subject).filter((one) => call.flag("deleted") || !one.deleted);
    return (call.flag("latestOnly") ? versions.slice(-1) : versions).filter(call.shown.version);
  });
  const aliases = call.flag("aliases") ? aliasesOf(call, subjects) : new Map<string, string[]>();
  return call.page(ruleType === null ? found : found.filter(hasRule)).map((schema) => ({
    ...schemaAnswer(registry, schema, formatOf(call)),
    ...(aliases.has(schema.subject) ? { aliases: aliases.get(schema.subject) } : {}),
  }));
}

/** For each of these subjects, the names that are configured as its aliases. */
function aliasesOf(call: Call, subjects: readonly string[]): Map<string, string[]> {
  const wanted = new Set(subjects);
  const aliases = new Map<string, string[]>();
  for (const [name, { alias }] of call.registry.state.configuredSubjects()) {
    if (alias !== undefined && wanted.has(alias) && call.shown.subject(name))
      aliases.set(alias, [...(aliases.get(alias) ?? []), name]);
  }
  return aliases;
}

export const schemaRoutes: readonly Route[] = [
  reading("GET", "/schemas/types", () => ["JSON", "PROTOBUF", "AVRO"]),
  reading("GET", "/schemas", listSchemas),
  reading("GET", "/schemas/ids/:id", schemaById),
  reading("GET", "/schemas/ids/:id/schema", (call) => {
    return new PlainText(textIn(call.registry, shownWithId(call)[0]!, call.text("format")));
  }),
  reading("GET", "/schemas/ids/:id/subjects", (call) =>
    call.page([...new Set(usesOf(call).map((one) => one.subject))]),
  ),
  reading("GET", "/schemas/ids/:id/versions", (call) =>
    call.page(usesOf(call).map(({ subject, version }) => ({ subject, version }))),
  ),
  reading("GET", "/schemas/guids/:guid", schemaByGuid),
  reading("GET", "/schemas/guids/:guid/ids", (call) => {
    const uses = usesOfGuid(call).filter(call.shown.version);
    if (uses.length === 0) throw refusals.schemaIdNotFound(call.param("guid"));
    const ids = new Map(uses.map(({ id, subject }) => [splitSubject(subject).context, id]));
    return [...ids].map(([context, id]) => ({ context, id }));
  }),
];
