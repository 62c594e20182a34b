// The sinks for Elasticsearch 7 and later, and for OpenSearch. Both write in the same way; they differ in the names and defaults of their settings.
import { defineSink, type SinkTask } from "@blumfeld/connect";
import { version } from "@blumfeld/core/base";
import { sameTasks } from "../base/same-tasks.ts";
import { elasticsearchOptions, openSearchOptions, problemsOf, type SearchSinkOptions } from "./options.ts";
import { elasticsearchSettings, openSearchSettings } from "./settings.ts";
import type { SearchTaskContext } from "./task.ts";

async function startTask(options: SearchSinkOptions, context: SearchTaskContext): Promise<SinkTask> {
  const { SearchSinkTask } = await import("./task.ts");
  return new SearchSinkTask(options, context);
}

export const elasticsearchSink = defineSink({
  kind: "sink",
  name: "ElasticsearchSink",
  otherNames: ["io.confluent.connect.elasticsearch.ElasticsearchSinkConnector"],
  version,
  settings: elasticsearchSettings,
  validate: (settings, config) => problemsOf(settings, config),
  takesUnparsedJson: true,
  followsChanges: true,
  ignoresRepeats: () => true,
  start: () => sameTasks,
  startTask: (context) => startTask(elasticsearchOptions(context.settings, context.config), context),
  copies: async ({ config, connector, settings }) =>
    (await import("./copies.ts")).searchCopies(connector, elasticsearchOptions(settings, config)),
});

/**
 * The sink for records that are not from Kafka. Their offsets begin at 0 again in each new job, so they cannot be the
 * versions of documents. It leaves the creation of indices to the cluster.
 */
export const unversionedSearchSink: typeof elasticsearchSink = {
  ...elasticsearchSink,
  startTask(context) {
    const options = elasticsearchOptions(context.settings, context.config);
    const documents = { ...options.documents, isUnversioned: true };
    return startTask({ ...options, documents, createsIndices: false }, context);
  },
};

export const openSearchSink = defineSink({
  kind: "sink",
  name: "OpenSearchSink",
  otherNames: [
    "io.aiven.connect.opensearch.OpensearchSinkConnector",
    "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector",
    "io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector",
  ],
  version,
  settings: openSearchSettings,
  validate: (settings, config) => problemsOf(settings, config),
  takesUnparsedJson: true,
  followsChanges: true,
  ignoresRepeats: () => true,
  start: () => sameTasks,
  startTask: (context) => startTask(openSearchOptions(context.settings, context.config), context),
  copies: async ({ config, connector, settings }) =>
    (await import("./copies.ts")).searchCopies(connector, openSearchOptions(settings, config)),
});
