// Tests that sinks tell the worker when their server is away, so that it waits without counting restarts.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { RetriableError, schemaOf, struct } from "@blumfeld/connect";
import { failureClassOf } from "@blumfeld/core/base";
import { recordMaker, startSink } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, onTestFinished, test } from "vitest";
import { jdbcSink } from "./jdbc/index.ts";
import { rabbitmqSink } from "./rabbitmq/sink.ts";
import { redisSink } from "./redis/index.ts";

/** Starts a server that closes each connection at its first request. */
async function portThatHangsUp(): Promise<number> {
  const server = createServer((socket) => socket.on("data", () => socket.destroy())).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

test.each([
  [{}, true, "unavailable"],
  [{ "max.retries": "11" }, true, "unavailable"],
  [{ "max.retries": "10" }, false, "configuration"],
])("with %j, a JDBC sink still waits after its eleventh failure: %s", async (limit, waits, failureClass) => {
  const url = `jdbc:postgresql://127.0.0.1:${await portThatHangsUp()}/shop?user=app&sslmode=disable`;
  await using sink = await startSink(jdbcSink, { "connection.url": url, "retry.backoff.ms": "0", ...limit });
  const record = recordMaker("t")({ id: 1 }, { schema: struct({ id: schemaOf("int32") }) });
  let error: unknown;
  for (let count = 0; count < 11; count++) error = await Promise.resolve(sink.task.put([record])).catch((each) => each);
  expect([error instanceof RetriableError, failureClassOf(error)]).toEqual([waits, failureClass]);
});

test("Redis and RabbitMQ are unavailable if they close the connection", async () => {
  const port = await portThatHangsUp();
  const rabbitmq = {
    "rabbitmq.host": "127.0.0.1",
    "rabbitmq.port": `${port}`,
    "rabbitmq.exchange": "e",
    "rabbitmq.routing.key": "k",
  };
  expect(await startSink(redisSink, { "redis.hosts": `127.0.0.1:${port}` }).catch(failureClassOf)).toBe("unavailable");
  expect(await startSink(rabbitmqSink, rabbitmq).catch(failureClassOf)).toBe("unavailable");
});
