import { once } from "node:events";
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough } from "node:stream";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { ArrivingBody } from "./arriving-body.ts";

async function withServer(
  handle: (request: IncomingMessage, response: ServerResponse) => void,
  work: (port: number) => Promise<void>,
): Promise<void> {
  const server = createServer(handle).listen(0, "127.0.0.1");
  await once(server, "listening");
  try {
    await work((server.address() as AddressInfo).port);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

test("a request that is refused before its large body is read gets its answer, and the client can send the whole body", () =>
  withServer(
    (message, response) => {
      new ArrivingBody(message, systemTimers);
      response.writeHead(404).end();
    },
    async (port) => {
      const agent = new Agent({ keepAlive: true });
      const sent = request({ host: "127.0.0.1", port, method: "POST", agent });
      const answered = once(sent, "response") as Promise<[IncomingMessage]>;
      const isSent = new Promise((resolve) => sent.end(Buffer.alloc(5_000_000), () => resolve(true)));
      const [answer] = await answered;
      expect([answer.statusCode, await isSent]).toEqual([404, true]);
      answer.resume();
      await once(sent, "close");
      agent.destroy();
    },
  ));

test("reading fails if the client has left before it began", () =>
  new Promise<void>((resolve, reject) => {
    const handle = (message: IncomingMessage): void => {
      const body = new ArrivingBody(message, systemTimers);
      message.once("close", () =>
        setImmediate(() => expect(body.next()).rejects.toThrow("the request ended").then(resolve, reject)),
      );
      client.destroy();
    };
    let client: ReturnType<typeof request>;
    withServer(handle, async (port) => {
      client = request({ host: "127.0.0.1", port, method: "POST", agent: false });
      client.on("error", () => {});
      client.write("a part of the body");
      await new Promise((done) => client.on("close", done));
    }).catch(reject);
  }));

test("a waiting read fails if the request closes without an error before its end", async () => {
  const message = new PassThrough();
  const read = new ArrivingBody(message as unknown as IncomingMessage, systemTimers).next();
  message.destroy();
  await expect(read).rejects.toMatchObject({
    message: "the request ended before its body was complete",
    code: "ERR_STREAM_PREMATURE_CLOSE",
  });
});
