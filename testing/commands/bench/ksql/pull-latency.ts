// Sends pull queries by key at a fixed rate over HTTP/2, as ksqlDB's Java client does, and measures their latency.
import { connect } from "node:http2";
import { setTimeout } from "node:timers/promises";
import { seededRandom } from "@blumfeld/core/base";
import { keyOf } from "../streams/fill-topics.ts";

/** The table RESULTS has a row for each of the first customers. */
const askedCustomers = 10_000;

/** Returns the latencies in milliseconds, sorted. A query is sent when it is due, whether earlier ones have ended or not. */
export async function pullLatencies(url: string, perSecond: number, seconds: number): Promise<number[]> {
  const session = connect(url);
  const random = seededRandom(2);
  const pull = () =>
    new Promise<number>((resolve, reject) => {
      const [key, startMs] = [keyOf(random.below(askedCustomers)), performance.now()];
      const request = session.request({
        ":method": "POST",
        ":path": "/query-stream",
        "content-type": "application/json",
      });
      let text = "";
      request.setEncoding("utf8").on("error", reject);
      request.on("data", (piece: string) => {
        text += piece;
      });
      request.on("end", () =>
        text.includes(`["${key}",`)
          ? resolve(performance.now() - startMs)
          : reject(new Error(`no row for ${key}: ${text}`)),
      );
      request.end(JSON.stringify({ sql: `SELECT * FROM results WHERE customer = '${key}';` }));
    });
  const pulls: Promise<number | Error>[] = [];
  for (const startMs = performance.now(); pulls.length < perSecond * seconds; await setTimeout(1))
    while (pulls.length < ((performance.now() - startMs) * perSecond) / 1000)
      pulls.push(pull().catch((error: Error) => error));
  const results = await Promise.all(pulls);
  session.close();
  const failure = results.find((result) => result instanceof Error);
  if (failure !== undefined) throw failure;
  return (results as number[]).sort((one, other) => one - other);
}
