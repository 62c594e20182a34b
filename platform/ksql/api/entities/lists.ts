// SHOW and LIST, and DESCRIBE FUNCTION.
import { isSystemTopic, type Session } from "../../engine/index.ts";
import type { Functions } from "../../functions/index.ts";
import type { StatementOf } from "../../syntax/index.ts";
import type { ApiCall } from "../base/request.ts";
import { listConnectors, listPlugins } from "./connectors.ts";
import { typeInfo } from "./fields.ts";
import { listQueries } from "./queries.ts";
import { describeSources, listSources } from "./sources.ts";

export async function show(
  { isExtended, listed }: StatementOf<"show">,
  session: Session,
  call: ApiCall,
): Promise<object> {
  const { access, backend } = call;
  switch (listed) {
    case "STREAMS":
    case "TABLES": {
      const wanted = listed === "STREAMS" ? "STREAM" : "TABLE";
      if (!isExtended) return listSources(wanted, call);
      return {
        "@type": "source_descriptions",
        sourceDescriptions: await describeSources(({ type }) => type === wanted, true, call),
      };
    }
    case "QUERIES":
      return listQueries(isExtended, call);
    case "TOPICS":
    case "ALL TOPICS": {
      const topics = (await access.topics(isExtended)).filter(
        ({ name }) => listed === "ALL TOPICS" || !isSystemTopic(name),
      );
      return { "@type": isExtended ? "kafka_topics_extended" : "kafka_topics", topics };
    }
    case "FUNCTIONS":
      return {
        "@type": "function_names",
        functions: backend.functions.list().map(({ category, name, type }) => ({ name, type, category })),
      };
    case "TYPES":
      return {
        "@type": "type_list",
        types: Object.fromEntries([...backend.catalog.types].map(([name, type]) => [name, typeInfo(type)])),
      };
    case "PROPERTIES":
      return listProperties(session, call);
    case "VARIABLES":
      return {
        "@type": "variables",
        variables: Object.entries(session.variables).map(([name, value]) => ({ name, value })),
      };
    case "CONNECTOR PLUGINS":
      return listPlugins(call);
    case "CONNECTORS":
      return listConnectors(null, call);
    case "SOURCE CONNECTORS":
      return listConnectors("source", call);
    case "SINK CONNECTORS":
      return listConnectors("sink", call);
  }
}

/** Returns the entity of SHOW PROPERTIES: the server's settings, overridden by those of the session. */
async function listProperties({ properties: own }: Session, { access }: ApiCall): Promise<object> {
  const serverProperties = await access.properties();
  const all = new Map(serverProperties.map(({ isPerQuery, name, value }) => [name, { value, isPerQuery }]));
  for (const [name, value] of Object.entries(own)) all.set(name, { value, isPerQuery: true });
  return {
    "@type": "properties",
    properties: [...all].map(([name, { isPerQuery, value }]) => ({
      name,
      scope: "KSQL",
      value,
      editable: isPerQuery,
      level: isPerQuery ? "QUERY" : "SERVER",
    })),
    overwrittenProperties: Object.keys(own),
    defaultProperties: serverProperties
      .filter(({ isDefault, name }) => isDefault && !Object.hasOwn(own, name))
      .map(({ name }) => name),
  };
}

export function describeFunction({ at, name: wanted }: StatementOf<"describeFunction">, functions: Functions): object {
  const { description, name, type, variants } = functions.describe(wanted, at);
  return {
    "@type": "describe_function",
    name,
    description,
    author: "",
    version: "",
    path: "",
    type,
    functions: variants.map(({ arguments: parameters, returnType }) => ({
      arguments: parameters.map((parameter) => ({ ...parameter, description: "" })),
      returnType,
      description: "",
    })),
  };
}
