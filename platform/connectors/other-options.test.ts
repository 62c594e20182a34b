// Tests options that were once accepted and ignored. tools/surface/original-options.test.ts checks the whole lists.
import type { Config, SinkConnector, SourceConnector } from "@blumfeld/connect";
import { parseSettings } from "@blumfeld/core/settings";
import { expect, test } from "vitest";
import { elasticsearchSink, httpSink, mirrorSource, s3Sink } from "./index.ts";
import { planMirror } from "./mirror/maker/flows.ts";

async function wrongNames(connector: SinkConnector | SourceConnector, config: Config): Promise<string[]> {
  const parsed = parseSettings(connector.settings, config);
  return (parsed.ok ? await connector.validate!(parsed.settings, config) : parsed.problems).map(({ name }) => name);
}

test.each([
  [httpSink, "http.api.url", "ssl.enabled", "true"],
  [elasticsearchSink, "connection.url", "elastic.security.protocol", "SSL"],
] as [SinkConnector, string, string, string][])(
  "an option that asks for TLS refuses a plain URL (%#)",
  async (connector, url, name, value) => {
    expect(await wrongNames(connector, { [url]: "http://127.0.0.1:1", [name]: value })).toEqual([name]);
    expect(await wrongNames(connector, { [url]: "https://127.0.0.1:1", [name]: value })).toEqual([]);
  },
);

test.each<Config>([
  { "schema.compatibility": "none", "parquet.codec": "SNAPPY" },
  { "s3.credentials.provider.class": "com.amazonaws.auth.EnvironmentVariableCredentialsProvider" },
])("the S3 sink takes values as people write them for the original: %o", async (values) => {
  const needed = { "s3.bucket.name": "lake", "format.class": "JsonFormat", "flush.size": "1" };
  expect(await wrongNames(s3Sink, { ...needed, ...values })).toEqual([]);
});

test("topics.blacklist in MirrorMaker's file keeps topics out", () => {
  const file = { clusters: "a,b", "bootstrap.servers": "127.0.0.1:1", "topics.blacklist": "secret" };
  const [flow] = planMirror(new Map(Object.entries(file)), null).flows;
  const parsed = parseSettings(mirrorSource.settings, flow!.connectors[mirrorSource.name]!);
  expect(parsed.ok && parsed.settings.get("topics.exclude")).toEqual(["secret"]);
});
