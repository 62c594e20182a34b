// Tests that topics whose records name their schema in a header are tables like any other.
import { Producer, topic } from "@blumfeld/client";
import { startRegistry } from "@blumfeld/registry";
import { avro, jsonSchema, protobuf } from "@blumfeld/registry/serdes";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { finalRows } from "@blumfeld/testing/support/sql-change-topics.ts";
import { expect, onTestFinished, test } from "vitest";
import { SqlEngine } from "../../session/index.ts";

const formats = [
  ["in_avro", avro, '{"type":"record","name":"Note","fields":[{"name":"text","type":"string"}]}'],
  ["in_json", jsonSchema, '{"type":"object","properties":{"text":{"type":"string"}}}'],
  ["in_protobuf", protobuf, 'syntax = "proto3"; message Note { string text = 1; }'],
] as const;

test("ids in headers and before the payload are read, in each format", async () => {
  const broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  onTestFinished(() => broker.close());
  await using service = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  const registry = { url: service.url };
  const engine = new SqlEngine({ cluster: { "bootstrap.servers": broker.bootstrap }, registry });
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  try {
    const runner = engine.openRunner(new Map([["execution.runtime-mode", "batch"]]));
    for (const [name, serde, schema] of formats) {
      for (const idIn of ["header", "payload"] as const)
        await producer.send({ topic: topic(name, serde<object>({ registry, schema, idIn })), value: { text: idIn } });
      const query = `SELECT text FROM ${name}`;
      expect(await finalRows(await runner.execute(query))).toEqual(["header", "payload"]);
    }
  } finally {
    await engine.close();
  }
});
