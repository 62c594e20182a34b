// The delivery scenarios for the sinks of Elasticsearch and OpenSearch. Both write to Elasticsearch 7.10, from which
// OpenSearch was forked, because a second JVM would double this file's cost. `search.long.test.ts` starts both.
import type { Config } from "@blumfeld/connect";
import { afterAll } from "vitest";
import { startElasticsearch } from "../../commands/compat/connect/search.ts";
import type { SinkAdapter } from "./adapter.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import { describeCopy, unwrapping } from "./copy-scenarios.ts";
import { batchSize, type Row } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";

interface SearchResult {
  readonly hits: { readonly hits: readonly { readonly _id: string; readonly _source: Row }[] };
}

const server = await startElasticsearch();
afterAll(() => server[Symbol.asyncDispose]());
const cluster = await ConnectCluster.start();

function searchAdapter(connector: string, tolerantConfig: Config): SinkAdapter {
  return {
    connector,
    serverPort: Number(new URL(server.url).port),
    keeps: "table",
    tolerantConfig,
    // The mapping allows only strings in `text`.
    refusedRecord: (id) => ({ key: id, value: JSON.stringify({ id, text: { isNested: true } }) }),
    async create({ name, port }) {
      const created = await fetch(`${server.url}/${name}`, {
        method: "PUT",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ mappings: { properties: { id: { type: "keyword" }, text: { type: "keyword" } } } }),
      });
      if (!created.ok) throw new Error(await created.text());
      return {
        config: {
          "connection.url": `http://127.0.0.1:${port}`,
          "schema.ignore": "true",
          "behavior.on.null.values": "delete",
          "batch.size": String(batchSize),
        },
        async rows() {
          await server.ask("POST", `/${name}/_refresh`);
          const { hits } = (await server.ask("GET", `/${name}/_search?size=1000`)) as SearchResult;
          return hits.hits.map(({ _id, _source }) => ({ id: _id, text: _source.text }));
        },
      };
    },
  };
}

describeSink(cluster, searchAdapter("ElasticsearchSink", { "behavior.on.malformed.documents": "warn" }));
describeSink(cluster, searchAdapter("OpenSearchSink", { "behavior.on.malformed.documents": "warn" }));

describeCopy(cluster, {
  title: "ElasticsearchSink",
  config: () => ({
    ...unwrapping,
    "connector.class": "ElasticsearchSink",
    "connection.url": server.url,
    "behavior.on.null.values": "delete",
    "read.timeout.ms": "60000",
    transforms: "row,id",
    "transforms.id.type": "ExtractField$Key",
    "transforms.id.field": "id",
  }),
  async rows(name) {
    await server.ask("POST", `/${name}/_refresh`);
    const { hits } = (await server.ask("GET", `/${name}/_search?size=1000`)) as SearchResult;
    return hits.hits.map(({ _id, _source }) => `${_id}:${_source.text}`);
  },
});
