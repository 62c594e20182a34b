import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { Http2Posts } from "./http2-posts.ts";

test("Node's server takes more posts than may run at once, and each gets its own response", async () => {
  const server = createServer({ settings: { maxConcurrentStreams: 128 } }, async (request, response) => {
    const body = await text(request);
    response.write(`${request.url} ${request.headers["content-type"]} `, () => response.end(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/echo`);
  const bodies = Array.from({ length: 200 }, (_, index) => `body ${index}`);
  let posts: Http2Posts | undefined;
  try {
    const responses = await new Promise<string[]>((resolve, reject) => {
      posts = new Http2Posts(url, "text/plain", reject);
      Promise.all(bodies.map((body) => new Promise<string>((take) => posts!.post(body, take)))).then(resolve, reject);
    });
    expect(responses).toEqual(bodies.map((body) => `/echo text/plain ${body}`));
  } finally {
    posts?.close();
    server.close();
    await once(server, "close");
  }
});
