import { randomBytes } from "node:crypto";
import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { authority } from "@blumfeld/testing/suites/security/certificates.ts";
import { expect, onTestFinished, test } from "vitest";
import { freeChunk, leanAgents } from "./lean-reads.ts";

test.each(["http", "https"] as const)(
  "%s: slow readers get the same bodies as with Node's own agent",
  async (protocol) => {
    const root = await authority();
    const { certificateChain: cert, privateKey: key } = await root.issue({ name: "CN=store", hosts: ["127.0.0.1"] });
    const bodies = [0, 10, 70_000, 3_000_000, 2_000_001].map((size) => randomBytes(size));
    const respond: http.RequestListener = ({ url }, response) => response.end(bodies[Number(url!.slice(1))]);
    const server = protocol === "http" ? http.createServer(respond) : https.createServer({ cert, key }, respond);
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    const url = `${protocol}://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const lean = leanAgents()[`${protocol}Agent`];
    for (const agent of [false, lean, lean]) {
      const reads = bodies.map(async (body, at) => {
        const options = { agent, ca: root.certificateChain };
        const [response] = await once({ http, https }[protocol].get(url + at, options), "response");
        const copies: Buffer[] = [];
        for await (const chunk of response) {
          await nextTurn();
          copies.push(Buffer.from(chunk));
          freeChunk(chunk);
        }
        expect(Buffer.concat(copies).equals(body)).toBe(true);
      });
      await Promise.all(reads);
    }
  },
);
