// Sends pull queries by key at a fixed rate, and measures their latency.
import { Agent, request as requestOf } from "node:http";
import { setTimeout } from "node:timers/promises";
import { seededRandom } from "@blumfeld/core/base";
import { Http2Posts } from "../load/http2-posts.ts";
import { keyOf } from "../streams/fill-topics.ts";

export const protocols = ["HTTP/1.1", "HTTP/2"] as const;

const contentType = "application/json";

interface Client {
  post(body: string, onResponse: (text: string) => void): void;
  close(): void;
}

function http1Client({ hostname, pathname, port }: URL, onError: (error: Error) => void): Client {
  const agent = new Agent({ keepAlive: true, maxSockets: 32 });
  const options = { agent, headers: { "content-type": contentType }, hostname, method: "POST", path: pathname, port };
  return {
    post(body, onResponse) {
      const request = requestOf(options, (response) => {
        let text = "";
        response.on("data", (piece: Buffer) => {
          text += piece;
        });
        response.on("end", () => onResponse(text));
      });
      request.on("error", onError).end(body);
    },
    close: () => agent.destroy(),
  };
}

export interface PulledTable {
  readonly url: string;
  /** The table RESULTS has a row for each of so many first customers. */
  readonly askedCustomers: number;
}

/** Returns the latencies in milliseconds, sorted. A query is sent when it is due, whether earlier ones have ended or not. */
export async function pullLatencies(
  { askedCustomers, url }: PulledTable,
  protocol: (typeof protocols)[number],
  perSecond: number,
  seconds: number,
): Promise<number[]> {
  const random = seededRandom(2);
  const latencies: number[] = [];
  let sent: number = 0;
  let failure: Error | null = null;
  const fail = (error: Error) => {
    failure ??= error;
  };
  const route = new URL("/query-stream", url);
  const client: Client = protocol === "HTTP/2" ? new Http2Posts(route, contentType, fail) : http1Client(route, fail);
  const pull = () => {
    const key = keyOf(random.below(askedCustomers));
    const startMs = performance.now();
    client.post(JSON.stringify({ sql: `SELECT * FROM results WHERE customer = '${key}';` }), (text) => {
      if (text.includes(`["${key}",`)) latencies.push(performance.now() - startMs);
      else fail(new Error(`no row for ${key}: ${text}`));
    });
  };
  const count = perSecond * seconds;
  for (const startMs = performance.now(); failure === null && latencies.length < count; await setTimeout(1))
    for (; sent < Math.min(count, ((performance.now() - startMs) * perSecond) / 1000); sent++) pull();
  client.close();
  if (failure !== null) throw failure;
  return latencies.sort((one, other) => one - other);
}
