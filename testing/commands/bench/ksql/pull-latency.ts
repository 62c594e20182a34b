// Sends pull queries by key at a fixed rate, and measures their latency.
import { Agent, request as requestOf } from "node:http";
import { connect } from "node:http2";
import type { Readable } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { seededRandom } from "@blumfeld/core/base";
import { keyOf } from "../streams/fill-topics.ts";

export const protocols = ["HTTP/1.1", "HTTP/2"] as const;

/** The table RESULTS has a row for each of the first customers. */
const askedCustomers = 10_000;
const path = "/query-stream";
const headers = { "content-type": "application/json" };

interface Client {
  post(body: string, onResponse: (response: Readable) => void, onError: (error: Error) => void): void;
  close(): void;
}

function clientOf(url: string, protocol: (typeof protocols)[number]): Client {
  if (protocol === "HTTP/2") {
    const session = connect(url);
    const post: Client["post"] = (body, onResponse, onError) =>
      onResponse(
        session
          .request({ ":method": "POST", ":path": path, ...headers })
          .on("error", onError)
          .end(body),
      );
    return { post, close: () => session.close() };
  }
  const agent = new Agent({ keepAlive: true, maxSockets: 32 });
  const { hostname, port } = new URL(url);
  const post: Client["post"] = (body, onResponse, onError) =>
    void requestOf({ agent, headers, hostname, method: "POST", path, port }, onResponse).on("error", onError).end(body);
  return { post, close: () => agent.destroy() };
}

/** Returns the latencies in milliseconds, sorted. A query is sent when it is due, whether earlier ones have ended or not. */
export async function pullLatencies(
  url: string,
  protocol: (typeof protocols)[number],
  perSecond: number,
  seconds: number,
): Promise<number[]> {
  const client = clientOf(url, protocol);
  const random = seededRandom(2);
  const latencies: number[] = [];
  let [sent, failure]: [number, Error | null] = [0, null];
  const fail = (error: Error) => {
    failure ??= error;
  };
  const pull = () => {
    const [key, startMs] = [keyOf(random.below(askedCustomers)), performance.now()];
    let text = "";
    const read = (response: Readable) => {
      response.on("data", (piece: Buffer) => {
        text += piece;
      });
      response.on("end", () =>
        text.includes(`["${key}",`)
          ? latencies.push(performance.now() - startMs)
          : fail(new Error(`no row for ${key}: ${text}`)),
      );
    };
    client.post(JSON.stringify({ sql: `SELECT * FROM results WHERE customer = '${key}';` }), read, fail);
  };
  const count = perSecond * seconds;
  for (const startMs = performance.now(); failure === null && latencies.length < count; await setTimeout(1))
    for (; sent < Math.min(count, ((performance.now() - startMs) * perSecond) / 1000); sent++) pull();
  client.close();
  if (failure !== null) throw failure;
  return latencies.sort((one, other) => one - other);
}
