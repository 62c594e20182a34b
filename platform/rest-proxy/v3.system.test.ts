// Tests the v3 API over HTTP, with a broker and a Schema Registry in this process.
import { request } from "node:http";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { startRegistry } from "@blumfeld/registry";
import { avro } from "@blumfeld/registry/serdes";
import { encrypting } from "@blumfeld/registry/test-support/tagged-schemas.ts";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { keepsOldRecords } from "@blumfeld/testing/support/eager-housekeeping.ts";
import { answersIn, RestClient } from "@blumfeld/testing/support/service/rest-client.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { startRestProxy } from "./index.ts";

let broker: Subject;
let registry: RunningService;
let proxy: RunningService;
let rest: RestClient;
let cluster: string;

beforeAll(async () => {
  broker = await startSubject({
    ...keepsOldRecords,
    "group.initial.rebalance.delay.ms": 0,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
  });
  registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  proxy = await startRestProxy({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { "schema.registry.url": registry.url, "advertised.listeners": "http://kafka.test:8082/" },
  });
  rest = new RestClient(proxy.url);
  const { body } = await rest.ask("GET", "/v3/clusters");
  cluster = `/v3/clusters/${(body as { data: { cluster_id: string }[] }).data[0]!.cluster_id}`;
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createTopics(
    ["orders", "schemas", "many", "long", "ruled", "encrypted", "marked"].map((name) => ({ name, partitions: 3 })),
  );
}, startMsMax + 20_000);
afterAll(async () => {
  await proxy?.close();
  await registry?.close();
  await broker?.close();
});

const produce = async (topic: string, body: string): Promise<Record<string, unknown>[]> =>
  answersIn((await rest.ask("POST", `${cluster}/topics/${topic}/records`, { body })).text);

async function valuesIn(topic: string, encoding: BufferEncoding = "utf8"): Promise<(string | null)[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap });
  await consumer.assignTopics([topic], "beginning");
  const values: (string | null)[] = [];
  for await (const message of consumer.messages({ until: "end" }))
    values.push(message.value?.toString(encoding) ?? null);
  return values;
}

test("each record has an answer, in order, and a wrong one does not end the stream", async () => {
  const records = [
    '{"partition_id":1,"key":{"type":"BINARY","data":"Zm9v"},"value":{"type":"JSON","data":{"a": 1}},"timestamp":"2026-01-01T00:00:00Z"}',
    '{"partition_id":1,"value":{"type":"STRING","data":"ä"},"headers":[{"name":"h","value":"AAE="},{"name":"n"}]}',
    "{}",
    '{"value":{"type":"BINARY","data":"*"}}',
    '{"value":{"type":"STRING","data":5}}',
    '{"strange":1}',
    '{"value":{"type":"XML","data":"x"}}',
    '{"partition_id":1,"value":{"type":"JSON","data":null}}',
  ];
  const answers = await produce("orders", records.join("\n"));
  expect(answers[0]).toEqual({
    error_code: 200,
    cluster_id: cluster.split("/").at(-1),
    topic_name: "orders",
    partition_id: 1,
    offset: 0,
    timestamp: "2026-01-01T00:00:00.000Z",
    key: { type: "BINARY", size: 3 },
    value: { type: "JSON", size: 7 },
  });
  expect(answers.map(({ error_code }) => error_code)).toEqual([200, 200, 200, 400, 400, 400, 400, 200]);
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap });
  consumer.assign([{ topic: "orders", partition: 1, startAt: "beginning" }]);
  const found = await consumer.poll(50_000);
  expect(found.slice(0, 2).map((message) => [message.keyText(), message.valueText()])).toEqual([
    ["foo", '{"a":1}'],
    [null, "ä"],
  ]);
  expect(found[1]!.headers).toEqual([
    { key: "h", value: Buffer.of(0, 1) },
    { key: "n", value: null },
  ]);
  const broken = await produce("orders", '{"value":{"type":"STRING","data":"x"}} nonsense {}');
  expect(broken.map(({ error_code }) => error_code)).toEqual([200, 400]);
});

test("JSON of another kind than a record has refuses only that record", async () => {
  const records = [
    '{"key":"x"}',
    '{"partition_id":"x"}',
    '{"timestamp":5}',
    '{"timestamp":"May 5"}',
    '{"headers":{"a":1}}',
    '{"strange":null}',
    '{"value":{"type":"BINARY","data":"\\u0141AAA"}}',
    "{}",
    '{"value":{"type":"STRING","data":"a\tb"}}',
    "{}",
  ];
  // The last record but one has an unescaped tab, which JSON does not allow. The proxy answers it with an error and ends the stream, so the last record gets no
  // answer.
  const answers = await produce("orders", records.join(""));
  expect(answers.map(({ error_code }) => error_code)).toEqual([400, 400, 400, 400, 400, 400, 400, 200, 400]);
});

test("the first answer comes while the request is still sent", async () => {
  const answers: string[] = [];
  const options = { method: "POST", agent: false, headers: { "transfer-encoding": "chunked" } } as const;
  await new Promise<void>((resolve, reject) => {
    const sent = request(`${proxy.url}${cluster}/topics/orders/records`, options, (response) => {
      response.on("data", (chunk: Buffer) => {
        answers.push(...answersIn(chunk.toString()).map(({ error_code }) => String(error_code)));
        if (answers.length === 1) sent.end('st"}}');
      });
      response.on("end", resolve);
    });
    sent.on("error", reject).write('{"value":{"type":"STRING","data":"first"}}{"value":{"type":"STRING","data":"la');
  });
  expect(answers).toEqual(["200", "200"]);
});

test("data with a schema: by its text, by its version, by the subject's newest", async () => {
  const schema = JSON.stringify({
    type: "record",
    name: "Order",
    namespace: "shop",
    fields: [{ name: "id", type: "int" }],
  });
  const value = { type: "AVRO", subject_name_strategy: "TOPIC_RECORD_NAME", schema, data: { id: 1 } };
  const parts = [
    { type: "AVRO", schema, data: { id: 1 } },
    { schema_version: 1, data: { id: 2 } },
    { data: { id: 3 } },
    value,
    { schema_version: 1, data: { id: "x" } },
    { schema_version: 9, data: { id: 2 } },
    { type: "AVRO", schema_id: 1, data: { id: 2 } },
    { schema_id: 1, data: { id: 2, nmae: "x" } },
  ];
  const answers = await produce("schemas", parts.map((part) => JSON.stringify({ value: part })).join(""));
  expect(answers.map(({ error_code }) => error_code)).toEqual([200, 200, 200, 200, 400, 400, 400, 400]);
  const told = { type: "AVRO", subject: "schemas-value", schema_id: 1, schema_version: 1, size: 6 };
  expect(answers.slice(0, 4).map((answer) => answer.value)).toEqual([
    told,
    told,
    told,
    { ...told, subject: "schemas-shop.Order" },
  ]);
});

async function register(subject: string, body: object): Promise<{ id: number; guid: string }> {
  const response = await fetch(`${registry.url}/subjects/${subject}/versions`, {
    method: "POST",
    body: JSON.stringify(body),
  });
  return (await response.json()) as { id: number; guid: string };
}

const avroType = "application/vnd.kafka.avro.v2+json";

test("data whose schema has a rule is refused, however the schema is named", async () => {
  const schema = '"string"';
  const { id } = await register("ruled-value", {
    schema,
    ruleSet: { domainRules: [{ name: "hide", type: "ENCRYPT" }] },
  });
  const parts = [{}, { schema_id: id }, { schema_version: 1 }, { type: "AVRO", schema }];
  const answers = await produce(
    "ruled",
    parts.map((part) => JSON.stringify({ value: { ...part, data: "x" } })).join(""),
  );
  const message = expect.stringContaining("its rule hide (ENCRYPT) is not supported");
  expect(answers).toEqual(parts.map(() => ({ error_code: 400, message })));
  const body = { value_schema_id: id, records: [{ value: "x" }] };
  const v2 = await rest.ask("POST", "/topics/ruled", { body, headers: { "content-type": avroType } });
  expect(v2.body).toEqual({ error_code: 42207, message });
  expect(await valuesIn("ruled")).toEqual([]);
});

test("tagged fields are encrypted with the proxy's secret, however the schema is named", async () => {
  vi.stubEnv("LOCAL_SECRET", "s");
  onTestFinished(() => void vi.unstubAllEnvs());
  const schema = '{"type":"record","name":"P","fields":[{"name":"card","type":"string","confluent:tags":["PII"]}]}';
  const { id } = await register("encrypted-value", { schema, ruleSet: encrypting() });
  const parts = [{}, { schema_id: id }, { type: "AVRO", schema }];
  await produce(
    "encrypted",
    parts.map((part) => JSON.stringify({ value: { ...part, data: { card: "hidden" } } })).join(""),
  );
  const body = { value_schema_id: id, records: [{ value: { card: "hidden" } }] };
  await rest.ask("POST", "/topics/encrypted", { body, headers: { "content-type": avroType } });
  const serde = avro({ registry: { url: registry.url } });
  const context = { topic: "encrypted", part: "value" } as const;
  const headers = { header: () => undefined };
  const stored = await valuesIn("encrypted", "latin1");
  expect(stored.map((text) => text!.includes("hidden"))).toEqual([false, false, false, false]);
  for (const bytes of stored.map((text) => Buffer.from(text!, "latin1"))) {
    await serde.prepareRead!(bytes, context, headers);
    expect(serde.deserialize(bytes, context, headers)).toEqual({ card: "hidden" });
  }
});

test("ids in headers and keys that are numbers are read, and a record with an unknown schema is named", async () => {
  const { guid, id } = await register("marked-value", { schema: '["null","string"]' });
  const headers = { __value_schema_id: Buffer.from(`01${guid.replaceAll("-", "")}`, "hex") };
  const hi = Buffer.of(2, 4, 104, 105);
  // The second key begins like data of the schema, whose null takes one of its last three bytes.
  const keys = [
    Buffer.of(0, 0, 0, 0, 0, 0, 0, 200),
    Buffer.of(0, 0, 0, 0, id, 0, 0, 1),
    Buffer.of(0, 0, 1, 155, 9, 9, 9, 9),
  ];
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send(keys.map((key) => ({ topic: "marked", partition: 0, key, value: hi, headers })));
  await producer.send({ topic: "marked", partition: 0, value: Buffer.of(0, 0, 0, 9, 9, 0) });

  const events = await fetch(`${proxy.url}${cluster}/topics/marked/records?from=beginning`);
  let text = "";
  for await (const chunk of events.body!) {
    text += Buffer.from(chunk).toString();
    if (text.includes('"offset":3')) break;
  }
  expect(text).toContain(`"value":{"type":"AVRO","schema_id":${id},"data":{"string":"hi"}}`);

  const instance = "/consumers/marked/instances/one";
  await rest.ask("POST", "/consumers/marked", {
    body: { name: "one", format: "avro", "auto.offset.reset": "earliest" },
  });
  await rest.ask("POST", `${instance}/assignments`, { body: { partitions: [{ topic: "marked", partition: 0 }] } });
  const records: unknown[] = [];
  let read = await rest.ask("GET", `${instance}/records`, { headers: { accept: avroType } });
  for (; read.status === 200; read = await rest.ask("GET", `${instance}/records`, { headers: { accept: avroType } }))
    records.push(...(read.body as unknown[]));
  expect(records).toMatchObject(keys.map((key) => ({ key: key.toString("latin1"), value: { string: "hi" } })));
  expect(read.text).toMatch(/offset 3 of marked-0 .*2313 not found.* offset 4 skips it/);
  await rest.ask("DELETE", instance);
});

test("a batch tells which of its records were stored", async () => {
  const path = `${cluster}/topics/orders/records:batch`;
  const entries = [
    { id: "a", value: { type: "STRING", data: "x" } },
    { id: "b", value: { type: "BINARY", data: "?" } },
  ];
  const { body, status } = await rest.ask("POST", path, { body: { entries } });
  expect(status).toBe(207);
  expect(body).toMatchObject({ successes: [{ id: "a", error_code: 200 }], failures: [{ id: "b", error_code: 400 }] });
  const wrong = [[], [...entries, ...entries], Array.from({ length: 11 }, (_, id) => ({ id: `${id}` })), [{ id: "" }]];
  for (const one of wrong)
    expect((await rest.ask("POST", path, { body: { entries: one } })).body).toMatchObject({ error_code: 42208 });
});

test("20,000 records on one request are stored in order, with an answer each", async () => {
  const count = 20_000;
  const body = Array.from(
    { length: count },
    (_, index) => `{"partition_id":0,"value":{"type":"STRING","data":"${index}"}}`,
  ).join("");
  const answers = await produce("many", body);
  expect(answers.map(({ offset }) => offset)).toEqual(Array.from({ length: count }, (_, index) => index));
  expect(await valuesIn("many")).toEqual(Array.from({ length: count }, (_, index) => `${index}`));
});

test("a long stream of binary records keeps its order, also where some are written in another way", async () => {
  const random = seededRandom(23);
  const values = Array.from({ length: 4_000 }, () => random.bytes(random.below(1_500)));
  const texts = values.map((value, at) => {
    const data = `"data":"${value.toString("base64")}"`;
    if (at % 701 === 700)
      return `{"partition_id":0,"key":{"type":"STRING","data":"k"},"value":{"type":"BINARY",${data}}}`;
    return `{"partition_id":0,"value":{"type":"BINARY",${data}}}`;
  });
  const answers = await produce("long", `${texts.slice(0, 2_000).join("")}${texts.slice(2_000).join("\r\n")}\n`);
  expect(answers.map(({ offset, value }) => [offset, value])).toEqual(
    values.map(({ length }, offset) => [offset, { type: "BINARY", size: length }]),
  );
  expect((await valuesIn("long", "base64")).join()).toBe(values.map((value) => value.toString("base64")).join());
});

test("topics are created, changed and deleted", async () => {
  const topic = {
    topic_name: "new",
    partitions_count: 2,
    replication_factor: 1,
    configs: [{ name: "cleanup.policy", value: "compact" }],
  };
  const tried = await rest.ask("POST", `${cluster}/topics`, { body: { ...topic, validate_only: true } });
  expect(tried.status).toBe(200);
  const created = await rest.ask("POST", `${cluster}/topics`, { body: topic });
  const id = cluster.split("/").at(-1)!;
  const self = `http://kafka.test:8082${cluster}/topics/new`;
  expect([created.status, created.body]).toEqual([
    201,
    {
      kind: "KafkaTopic",
      metadata: { self, resource_name: `crn:///kafka=${id}/topic=new` },
      cluster_id: id,
      topic_name: "new",
      is_internal: false,
      replication_factor: 1,
      partitions_count: 2,
      partitions: { related: `${self}/partitions` },
      configs: { related: `${self}/configs` },
      partition_reassignments: { related: `${self}/partitions/-/reassignment` },
    },
  ]);
  expect((await rest.ask("POST", `${cluster}/topics`, { body: topic })).body).toMatchObject({ error_code: 40002 });
  const config = `${cluster}/topics/new/configs/cleanup.policy`;
  expect((await rest.ask("GET", config)).body).toMatchObject({
    value: "compact",
    is_default: false,
    source: "DYNAMIC_TOPIC_CONFIG",
  });
  expect((await rest.ask("DELETE", config)).status).toBe(204);
  expect(
    (await rest.ask("PUT", `${cluster}/topics/new/configs/retention.ms`, { body: { value: "1000" } })).status,
  ).toBe(204);
  const data = [
    { name: "retention.ms", operation: "DELETE" },
    { name: "retention.bytes", value: "5" },
  ];
  expect((await rest.ask("POST", `${cluster}/topics/new/configs:alter`, { body: { data } })).status).toBe(204);
  expect((await rest.ask("GET", `${cluster}/topics/new/configs/retention.bytes`)).body).toMatchObject({ value: "5" });
  expect((await rest.ask("PATCH", `${cluster}/topics/new`, { body: { partitions_count: 4 } })).body).toMatchObject({
    partitions_count: 4,
  });
  expect((await rest.ask("DELETE", `${cluster}/topics/new`)).status).toBe(204);
  expect((await rest.ask("GET", `${cluster}/topics/new`)).body).toMatchObject({ error_code: 40403 });
});

test("access control entries are created, found and deleted", async () => {
  const acl = {
    resource_type: "TOPIC",
    resource_name: "orders",
    pattern_type: "PREFIXED",
    principal: "User:alice",
    host: "*",
    operation: "DESCRIBE_CONFIGS",
    permission: "ALLOW",
  };
  expect((await rest.ask("POST", `${cluster}/acls`, { body: acl })).status).toBe(201);
  expect(
    (await rest.ask("POST", `${cluster}/acls:batch`, { body: { data: [{ ...acl, operation: "READ" }] } })).status,
  ).toBe(201);
  const found = await rest.ask("GET", `${cluster}/acls?resource_type=TOPIC&operation=DESCRIBE_CONFIGS`);
  expect(found.body).toMatchObject({ kind: "KafkaAclList", data: [acl] });
  expect((await rest.ask("DELETE", `${cluster}/acls`)).status).toBe(400);
  const query = "resource_type=topic&pattern_type=ANY&operation=ANY&permission=ANY";
  expect((await rest.ask("DELETE", `${cluster}/acls?${query.replace("=topic", "=")}`)).status).toBe(400);
  expect((await rest.ask("DELETE", `${cluster}/acls?${query}&resource_name=any`)).body).toEqual({ data: [] });
  const deleted = (await rest.ask("DELETE", `${cluster}/acls?${query}`)).body as { data: unknown[] };
  expect(deleted.data).toHaveLength(2);
});

test("a group of the consumer protocol is mixed while it has a classic member", async () => {
  const join = async (groupId: string, groupProtocol: "classic" | "consumer", memberCount: number) => {
    const consumer = new Consumer({ bootstrapServers: broker.bootstrap, groupId, groupProtocol });
    consumer.subscribe(["orders"]);
    const members = async (): Promise<unknown> => {
      await consumer.poll(50);
      return ((await rest.ask("GET", `${cluster}/consumer-groups/${groupId}/consumers`)).body as { data: unknown })
        .data;
    };
    await expect.poll(members, { timeout: 30_000 }).toHaveLength(memberCount);
    return consumer;
  };
  const described = async (groupId: string): Promise<unknown> =>
    (await rest.ask("GET", `${cluster}/consumer-groups/${groupId}`)).body;
  await using _onlyClassic = await join("unmixed", "classic", 1);
  expect(await described("unmixed")).toMatchObject({ type: "CLASSIC", is_mixed_consumer_group: false });
  await using _upgraded = await join("mixed", "consumer", 1);
  expect(await described("mixed")).toMatchObject({ type: "CONSUMER", is_mixed_consumer_group: false });
  await using _classic = await join("mixed", "classic", 2);
  expect(await described("mixed")).toMatchObject({ type: "CONSUMER", is_mixed_consumer_group: true });
});

test("every address in an answer leads somewhere", async () => {
  const group = await rest.ask("POST", "/consumers/linked", {
    body: { format: "binary", "auto.offset.reset": "earliest" },
  });
  const instance = new URL((group.body as { base_uri: string }).base_uri).pathname;
  await rest.ask("POST", `${instance}/subscription`, { body: { topics: ["orders"] } });
  await rest.ask("GET", `${instance}/records?timeout=5000&max_bytes=1`);
  await rest.ask("POST", `${instance}/offsets`);
  const seen = new Set<string>();
  const waiting = [cluster];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    const { body, status } = await rest.ask("GET", path);
    // A partition whose replicas are not moving has no reassignment, and a partition that the group has not read yet has no lag.
    const mayBeMissing = (path.endsWith("/reassignment") && !path.includes("/-/")) || path.includes("/lags/");
    expect([path, mayBeMissing && status === 404 ? 200 : status]).toEqual([path, 200]);
    for (const [, found] of JSON.stringify(body).matchAll(/"http:\/\/kafka\.test:8082([^"]*)"/g)) {
      const isLikeOthers = /__consumer_offsets|topics\/(many|schemas)|consumer-groups\/(un)?mixed|configs\/./.test(
        found!,
      );
      if (!isLikeOthers && !seen.has(found!) && seen.add(found!)) waiting.push(found!);
    }
  }
  expect([...seen].filter((path) => path.includes("/consumer-groups/linked/")).length).toBeGreaterThan(5);
});

test.each([
  ["GET", "/v3/clusters/other", {}, 404, 404],
  ["GET", "/topics/orders/partitions/9", {}, 404, 40403],
  ["GET", "/topics/orders/configs/none", {}, 404, 404],
  ["GET", "/consumer-groups/none", {}, 404, 40405],
  ["POST", "/topics", { body: {} }, 422, 422],
  ["POST", "/topics", {}, 422, 42206],
  ["POST", "/topics", { body: { topic_name: "a b" } }, 422, 42206],
  ["POST", "/topics", { body: { topic_name: "a", partitions_count: -1 } }, 422, 422],
  ["POST", "/topics", { body: { topic_name: "a", replication_factor: 9 } }, 400, 40002],
  ["POST", "/topics", { body: { topic_name: "a", configs: [{ name: "x", value: "1" }] } }, 400, 40002],
  ["DELETE", "/topics/none", {}, 404, 40403],
])("%s %s %j is refused with %d and the code %d", async (method, path, request, status, code) => {
  const { body, ...answer } = await rest.ask(method, path.startsWith("/v3") ? path : cluster + path, request);
  expect([answer.status, (body as { error_code: number }).error_code]).toEqual([status, code]);
});

test("a deployment tool sends numbers as settings, and reads the brokers' defaults", async () => {
  const setting = `${cluster}/topics/marked/configs/flush.messages`;
  const headers = { "content-type": "application/json" };
  await fetch(proxy.url + setting, { method: "PUT", headers, body: '{"value":9223372036854775806}' });
  await expect.poll(async () => (await rest.ask("GET", setting)).body).toMatchObject({ value: "9223372036854775806" });
  const listed = async (path: string) => JSON.stringify((await rest.ask("GET", cluster + path)).body);
  expect(await listed("/brokers/-/configs")).toContain("default.replication.factor");
  expect(await listed("/topics?includeAuthorizedOperations=True")).toContain("authorized_operations");
});
