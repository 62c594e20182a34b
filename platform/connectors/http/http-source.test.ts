import { runSource } from "@blumfeld/connect";
import { startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, test } from "vitest";
import { httpSource } from "./index.ts";

test.each(["SIMPLE_INCREMENTING", "CHAINING", "CURSOR_PAGINATION"])(
  "%s continues after any record, also when requests fail",
  async (mode) => {
    const ids = [1, 2, 3, 4, 5];
    let requests = 0;
    await using server = await startHttpServer((request, response) => {
      if (++requests % 3 === 0 || request.headers.authorization !== "Bearer t")
        return void response.writeHead(503).end();
      const from = Number(request.url!.split("/orders?from=")[1]);
      response.end(
        JSON.stringify({
          items: ids.slice(from, from + 2).map((id) => ({ id })),
          next: from + 2 < ids.length ? from + 2 : null,
        }),
      );
    });
    const config = {
      url: `${server.url}/\${entityName}`,
      "entity.names": "orders",
      "topic.name.pattern": `api-\${entityName}`,
      "http.request.parameters": `from=\${offset}`,
      "http.offset.mode": mode,
      "http.response.data.json.pointer": "/items",
      "http.offset.json.pointer": "/id",
      "http.next.page.json.pointer": "/next",
      "request.interval.ms": "1",
      "retry.backoff.ms": "1",
      "auth.type": "BEARER",
      "bearer.token": "t",
    };
    const from = (at: number) => ids.slice(at).map((id) => ({ topic: "api-orders", value: { id: BigInt(id) } }));
    const { records } = await runSource(httpSource, config);
    expect(records).toMatchObject(from(0));
    ids.push(6, 7);
    for (const [at, { sourceOffset: offset, sourcePartition: partition }] of records.entries())
      expect((await runSource(httpSource, config, { offsets: [{ partition, offset }] })).records).toMatchObject(
        from(at + 1),
      );
    await expect(runSource(httpSource, { ...config, "bearer.token": "x", "max.retries": "1" })).rejects.toThrow(
      "responded with 503",
    );
  },
);

test("without max.retries, the task outlasts an outage, and says what it waits for", async () => {
  let status = 503;
  await using server = await startHttpServer((_request, response) => void response.writeHead(status).end());
  const pace = { "request.interval.ms": "1", "retry.backoff.ms": "1", "retry.backoff.policy": "CONSTANT_VALUE" };
  await using source = await startSource(httpSource, { url: server.url, "topic.name.pattern": "api", ...pace });
  for (let count = 0; count < 15; count++) await source.task.poll();
  expect(source.task.report!().notice).toContain("responded with 503");
  status = 204;
  await source.task.poll();
  expect(source.task.report!().notice).toBeNull();
});

test.each([
  [0, "responded with 503"],
  [1, "gave up after"],
])("the worker's limit of %i ms ends the wait in an outage", async (outageMsMax, message) => {
  await using server = await startHttpServer((_request, response) => void response.writeHead(503).end());
  const limited: typeof httpSource = {
    ...httpSource,
    startTask: (context) => httpSource.startTask({ ...context, outageMsMax }),
  };
  const pace = { "retry.backoff.ms": "1", "retry.backoff.policy": "CONSTANT_VALUE" };
  await using source = await startSource(limited, { url: server.url, "topic.name.pattern": "api", ...pace });
  await expect(source.read(1, 15)).rejects.toThrow(message);
});
