// The endpoints that return a topic as a stream, which Confluent's proxy does not have.
import { answer, HttpError, type TextSocket } from "@blumfeld/service";
import { endedStream } from "../consume/ended-stream.ts";
import type { RestCall, RestRoute } from "../proxy/route.ts";
import { eventsOf } from "./event-stream.ts";
import { sendRecords } from "./socket-stream.ts";
import { TopicStream } from "./topic-stream.ts";

export const streamRoutes: readonly RestRoute[] = [
  {
    method: "GET",
    path: "/v3/clusters/{cluster_id}/topics/{topic_name}/records",
    name: "api.v3.consume.stream",
    summary: "The records of a topic, as server-sent events or over a WebSocket, for as long as the client reads them.",
    query: [
      {
        name: "from",
        type: "string",
        text: "Where to begin: `beginning`, `end` (the default), an offset, or a time such as 2026-01-01T00:00:00Z.",
      },
      { name: "place", type: "string", text: "Where an earlier stream has ended. It goes before `from`." },
      { name: "partitions", type: "string", text: "The partitions to read, separated by commas. Default: all." },
      {
        name: "format",
        type: "string",
        text: "`plain`: Avro is plain JSON. `binary`: keys and values are always base64.",
        values: ["auto", "plain", "binary"],
      },
      {
        name: "credit",
        type: "integer",
        text: "Only for WebSockets: how many records to send before the client asks for more.",
      },
    ],
    response: "RecordEvents",
    handle: events,
    webSocket: sockets,
  },
];

const readingOf = ({ params, user }: RestCall) => ({ user, operation: "read", topic: params.topic_name! }) as const;

async function events(call: RestCall): Promise<unknown> {
  const { headers, proxy, query, signal } = call;
  const { accept = "*/*" } = headers;
  if (!/text\/event-stream|text\/\*|\*\/\*/.test(accept))
    throw new HttpError(406, "HTTP 406 Not Acceptable: the response has the type text/event-stream");
  const stream = await TopicStream.open(call, (headers["last-event-id"] as string | undefined) ?? query.get("place"));
  const open = proxy.longAnswers.open(readingOf(call));
  signal.addEventListener("abort", () => open.end(), { once: true });
  const end = (): void => {
    open.close();
    stream.close().catch((err: unknown) => proxy.ports.logger.warn({ err }, "the consumer of a stream did not close"));
  };
  const body = endedStream(eventsOf(stream, open.signal, proxy.ports.timers), end);
  return answer({
    headers: { "content-type": "text/event-stream", "cache-control": "no-store", "x-accel-buffering": "no" },
    body,
  });
}

async function sockets(call: RestCall, socket: TextSocket): Promise<void> {
  const { proxy, query } = call;
  const credit = query.get("credit");
  if (credit !== null && !/^\d{1,9}$/.test(credit)) throw new HttpError(400, "credit is not a valid number");
  const stream = await TopicStream.open(call, query.get("place"));
  const open = proxy.longAnswers.open(readingOf(call));
  try {
    await sendRecords(stream, socket, open.signal, credit === null ? null : Number(credit));
  } finally {
    open.close();
    await stream.close();
  }
}
