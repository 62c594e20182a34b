// Tests which responses of an API prove that the source has read all of it.
import { startSource } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { httpSource } from "./index.ts";

test.each([
  ["SIMPLE_INCREMENTING", `from=\${offset}`, [null, null, null, null, 4, 5]],
  ["CURSOR_PAGINATION", `from=\${offset}`, [null, null, null, null, null, 5]],
  ["SIMPLE_INCREMENTING", "", [0, 1, 2, 2, 4, 5]],
])("%s with the parameters %j", async (mode, parameters, expected) => {
  const responses = [[1, 2], [3, 4], [5], 503, [], 204];
  let next = 0;
  const now = vi.spyOn(Date, "now").mockImplementation(() => next);
  onTestFinished(() => now.mockRestore());
  await using server = await startHttpServer((_, response) => {
    const items = responses[next++];
    if (typeof items === "number") response.writeHead(items).end();
    else response.end(JSON.stringify({ items, next }));
  });
  await using source = await startSource(httpSource, {
    url: server.url,
    "topic.name.pattern": "orders",
    "http.request.parameters": parameters,
    "http.offset.mode": mode,
    "http.response.data.json.pointer": "/items",
    "http.next.page.json.pointer": "/next",
    "request.interval.ms": "1",
    "retry.backoff.ms": "1",
  });
  for (const timeMs of expected) {
    await source.task.poll();
    expect(source.task.completeUpToMs!()).toBe(timeMs);
    expect(source.task.isEndHidden).toBe(responses[next - 1] !== 503 && timeMs !== next - 1);
  }
  expect(source.task.pollIntervalMs).toBe(2);
});
