// Compares the connectors' settings with the options in the public references of the Java connectors that they replace. Each option has to be a setting here,
// or be refused with a text that says what to do instead. Otherwise a configuration would start and silently do something else.
import type { Config, SinkConnector, SourceConnector } from "@blumfeld/connect";
import { parseSettings } from "@blumfeld/core/settings";
import { expect, test } from "vitest";
import { elasticsearchSink, httpSink, jdbcSink, jdbcSource, openSearchSink, s3Sink, s3Source } from "./index.ts";

interface Original {
  readonly connector: SinkConnector | SourceConnector;
  /** The settings without which the connector does not start. */
  readonly config: Config;
  readonly options: string;
}

const jdbcOptions = `
  connection.url connection.user connection.password connection.attempts connection.backoff.ms jdbc.credentials.provider.class
  dialect.name db.timezone quote.sql.identifiers table.types date.calendar.system csfle.enabled`;

const s3Options = `
  store.url s3.bucket.name s3.region s3.credentials.provider.class aws.access.key.id aws.secret.access.key s3.wan.mode s3.part.retries
  s3.retry.backoff.ms s3.path.style.access.enabled s3.proxy.url s3.sse.customer.key s3.http.send.expect.continue sts.role.arn
  format.class format.bytearray.extension format.bytearray.separator topics.dir directory.delim file.delim schema.cache.size
  partitioner.class partition.field.name path.format timezone locale`;

const originals: Readonly<Record<string, Original>> = {
  "JDBC source": {
    connector: jdbcSource,
    config: { "connection.url": "jdbc:sqlite:x.db", mode: "bulk", "topic.prefix": "db-" },
    options: `${jdbcOptions}
      mode incrementing.column.name timestamp.column.name timestamp.initial validate.non.null query query.masked query.suffix
      query.retry.attempts table.whitelist table.blacklist table.include.list table.exclude.list timestamp.columns.mapping
      incrementing.column.mapping catalog.pattern schema.pattern numeric.precision.mapping numeric.mapping timestamp.granularity
      poll.interval.ms poll.linger.ms batch.max.rows max.buffer.size table.poll.interval.ms table.monitoring.startup.polling.limit.ms
      topic.prefix timestamp.delay.interval.ms transaction.isolation.mode`,
  },
  "JDBC sink": {
    connector: jdbcSink,
    config: { "connection.url": "jdbc:sqlite:x.db" },
    options: `${jdbcOptions}
      insert.mode batch.size delete.enabled table.name.format pk.mode pk.fields fields.whitelist auto.create auto.evolve max.retries
      retry.backoff.ms date.timezone timestamp.precision.mode timestamp.fields.list replace.null.with.default trim.sensitive.log
      mssql.use.merge.holdlock string.output.value.column.name`,
  },
  "S3 sink": {
    connector: s3Sink,
    config: { "s3.bucket.name": "lake", "format.class": "JsonFormat", "flush.size": "1" },
    options: `${s3Options}
      flush.size rotate.interval.ms rotate.schedule.interval.ms rotate.file.on.partition.change partitioner.max.open.files
      s3.part.size s3.ssea.name s3.sse.kms.key.id s3.acl.canned s3.compression.type s3.compression.level s3.send.digest
      s3.object.tagging s3.object.tagging.key.value.pairs s3.object.behavior.on.tagging.error s3.elastic.buffer.enable
      s3.elastic.buffer.init.capacity s3.schema.partition.affix.type behavior.on.null.values report.null.values.to.dlq
      tombstone.encoded.partition store.kafka.keys keys.format.class store.kafka.headers headers.format.class json.decimal.format
      format.json.schema.enable avro.codec parquet.codec connect.meta.data enhanced.avro.schema.support allow.optional.map.keys
      schema.compatibility schema.generator.class filename.offset.zero.pad.width retry.backoff.ms shutdown.timeout.ms
      max.write.duration.ms max.files.scan.limit enable.conditional.writes partition.duration.ms timestamp.extractor timestamp.field
      storage.class hive.integration csfle.enabled`,
  },
  "S3 source": {
    connector: s3Source,
    config: { "s3.bucket.name": "lake", "format.class": "JsonFormat" },
    options: `${s3Options}
      mode topic.regex.list s3.poll.interval.ms record.batch.max.size task.batch.size behavior.on.error parse.error.topic.prefix
      file.discovery.starting.timestamp confluent.license confluent.topic.bootstrap.servers confluent.topic.replication.factor`,
  },
  "Elasticsearch sink": {
    connector: elasticsearchSink,
    config: { "connection.url": "http://127.0.0.1:9200" },
    options: `
      connection.url connection.username connection.password connection.compression connection.timeout.ms read.timeout.ms
      max.connection.idle.time.ms batch.size bulk.size.bytes max.in.flight.requests max.buffered.records linger.ms flush.timeout.ms
      flush.synchronously max.retries retry.backoff.ms log.sensitive.data key.ignore schema.ignore topic.key.ignore topic.schema.ignore
      compact.map.entries drop.invalid.message behavior.on.null.values behavior.on.malformed.documents external.version.header
      write.method use.autogenerated.ids proxy.host elastic.security.protocol kerberos.user.principal kerberos.keytab.path
      data.stream.type data.stream.dataset data.stream.namespace data.stream.timestamp.field external.resource.usage
      topic.to.external.resource.mapping max.external.resource.mappings type.name topic.index.map auto.create.indices.at.start
      csfle.enabled`,
  },
  "OpenSearch sink": {
    connector: openSearchSink,
    config: { "connection.url": "http://127.0.0.1:9200" },
    options: `
      connection.url connection.username connection.password connection.timeout.ms read.timeout.ms batch.size max.buffered.records
      linger.ms max.in.flight.requests flush.timeout.ms max.retries retry.backoff.ms key.ignore key.ignore.id.strategy schema.ignore
      compact.map.entries topic.index.map topic.key.ignore topic.schema.ignore drop.invalid.message behavior.on.null.values
      behavior.on.malformed.documents behavior.on.version.conflict index.write.method data.stream.enabled data.stream.prefix
      data.stream.timestamp.field data.streams.existing.index.template.name aws.access_key_id aws.region aws.secret_access_key`,
  },
  "HTTP sink": {
    connector: httpSink,
    config: { "http.api.url": "http://127.0.0.1:8080/" },
    options: `
      http.api.url request.method headers header.separator sensitive.headers behavior.on.null.values behavior.on.error
      http.connect.timeout.ms http.request.timeout.ms http.proxy.host ssl.enabled auth.type connection.user connection.password bearer.token
      oauth2.token.url oauth2.client.id oauth2.client.secret oauth2.client.scope oauth2.client.auth.mode oauth2.client.headers
      oauth2.client.header.separator oauth2.token.property oauth2.jwt.enabled max.retries retry.backoff.ms retry.backoff.policy
      retry.on.status.codes batch.max.size batch.key.pattern batch.prefix batch.suffix batch.separator batch.json.as.array
      request.body.format regex.patterns regex.replacements regex.separator report.errors.as reporter.bootstrap.servers
      reporter.result.topic.name reporter.result.topic.replication.factor reporter.error.topic.name
      reporter.error.topic.replication.factor confluent.license confluent.topic.bootstrap.servers confluent.topic.replication.factor
      csfle.enabled`,
  },
};

test.each(Object.entries(originals))(
  "each option of the %s is a setting, or is refused by name",
  async (_, original) => {
    const { connector, options } = original;
    const refusals = async (config: Config): Promise<string[]> => {
      const parsed = parseSettings(connector.settings, config);
      if (!parsed.ok) throw new Error(parsed.problems.map(({ message }) => message).join("\n"));
      const problems = (await connector.validate?.(parsed.settings, config)) ?? [];
      return problems.map(({ message, name }) => `${name}: ${message}`);
    };
    expect(await refusals(original.config)).toEqual([]);
    for (const name of options
      .trim()
      .split(/\s+/)
      .filter((each) => !Object.hasOwn(connector.settings, each)))
      expect(await refusals({ ...original.config, [name]: "secret-value" }), name).toEqual([
        expect.stringMatching(`^${name}: ${name} is not supported; (?!.*secret-value)`),
      ]);
  },
);

test.each<[string, Config]>([
  ["JDBC sink", { "insert.mode": "UPSERT", "pk.mode": "RECORD_KEY", "delete.enabled": "true" }],
  ["S3 sink", { "schema.compatibility": "none", "parquet.codec": "SNAPPY" }],
  ["S3 sink", { "s3.credentials.provider.class": "com.amazonaws.auth.EnvironmentVariableCredentialsProvider" }],
])("the %s takes values as people write them for the original: %o", async (name, values) => {
  const { config: needed, connector } = originals[name]!;
  const config = { ...needed, ...values };
  const parsed = parseSettings(connector.settings, config);
  expect(parsed.ok ? await connector.validate!(parsed.settings, config) : parsed.problems).toEqual([]);
});
