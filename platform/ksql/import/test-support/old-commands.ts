// Writes the values of ksqlDB's command topic, in the form that its documentation describes.

export interface OldValue {
  readonly statement: string;
  readonly ddl?: object;
  readonly query?: object;
  readonly properties?: object;
}

export const oldValue = ({ ddl, properties = {}, query, statement }: OldValue): string =>
  JSON.stringify({
    statement,
    streamsProperties: properties,
    originalProperties: { "ksql.persistence.wrap.single.values": null, "ksql.streams.num.stream.threads": "4" },
    version: 18,
    plan: (ddl ?? query) && {
      "@type": "ksqlPlanV1",
      statementText: statement,
      ddlCommand: ddl ?? null,
      queryPlan: query ?? null,
    },
  });

/** A source in JSON whose topic has its name in lower case. */
export const creation = (type: "Stream" | "Table", sourceName: string, schema: string, more: object = {}) => ({
  "@type": `create${type}V1`,
  sourceName,
  schema,
  topicName: sourceName.toLowerCase(),
  formats: { keyFormat: { format: "KAFKA", properties: {} }, valueFormat: { format: "JSON", properties: {} } },
  orReplace: false,
  ...more,
});

/** `steps` go from the source to the sink. */
export function queryPlan(
  queryId: string,
  sources: string[],
  sink: string | null,
  steps: readonly (string | object)[] = [],
) {
  const nodes = steps.map((step) => (typeof step === "string" ? { "@type": step } : step));
  const physicalPlan = nodes.reduce<object | null>((source, node) => Object.assign({ source }, node), null);
  return { queryId, sources, sink, physicalPlan };
}
