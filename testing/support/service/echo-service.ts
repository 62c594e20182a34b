// A small service for tests: it returns the name of the user who calls it, echoes what it gets, keeps lines in a topic and counts them.
import { Producer } from "@blumfeld/client";
import { atLeast, high, int, string } from "@blumfeld/core/model/settings";
import {
  answer,
  defineService,
  defineServiceSettings,
  HttpError,
  type HttpRequest,
  setting,
  type TextSocket,
} from "@blumfeld/service";

export const echoService = defineService({
  name: "echo",
  title: "Echo",
  port: 8099,
  settings: defineServiceSettings({
    "echo.topic": setting(string("lines", high), "The topic that keeps the lines."),
    "echo.repeat": setting(int(1, high, atLeast(1)), "How often a text is repeated."),
  }),
  clusterPrefix: "store.",
  environmentPrefix: "ECHO_",
  mediaTypes: ["application/vnd.echo.v1+json", "application/json"],
  async start({ admin, cluster, http, meter, settings }) {
    const topic = settings.get("echo.topic") ?? "";
    const producer = new Producer(cluster);
    const kept = meter.counter("echo_lines_total", "Lines that were kept.");
    http.route("GET", "/kept", { revision: () => keptRoute.revision }, () => {
      keptRoute.calls++;
      return { kept: "ä", revision: keptRoute.revision };
    });
    http.route("GET", "/who", ({ origin, user }) => ({ user: user.name, origin }));
    http.route("GET", "/texts/:text/of/:count", ({ params, query }) => ({ ...params, all: query.getAll("a") }));
    http.route("POST", "/echo", ({ body }) => ({ body, repeat: settings.get("echo.repeat") }));
    http.route("POST", "/bytes", { body: "bytes", bodyBytesMax: 1_000_000 }, ({ body, headers }) =>
      answer({ headers: { "content-type": headers["content-type"] ?? "none" }, body }),
    );
    http.route("POST", "/stream", { body: "stream" }, ({ body }) => answer({ body: upperCased(body) }));
    http.route("POST", "/duplex", { body: "stream" }, ({ body, httpVersion, signal }) => {
      duplexSignals.push(signal);
      return answer({ beginsAtOnce: true, headers: { "x-version": httpVersion }, body: upperCased(body) });
    });
    http.route("GET", "/closing", { webSocket: closeAsAsked }, () => undefined);
    http.route("GET", "/endless", ({ signal }) => answer({ body: endless(signal) }));
    http.route("POST", "/lines", { body: "bytes" }, async ({ body }) => {
      const { offset } = await producer.send({ topic, value: body });
      kept.add(1);
      return answer({ status: 201, body: { offset } });
    });
    http.route("GET", "/topics", async ({ user }) => (await (await user.admin()).listTopics()).map(({ name }) => name));
    http.route("DELETE", "/nothing", () => undefined);
    http.route("GET", "/refused", () => {
      throw new HttpError(404, "Line 7 not found", { code: 40407 });
    });
    http.route("GET", "/broken", () => {
      throw new Error("a secret of the service");
    });
    http.route("GET", "/process", () => ({ id: process.pid }));
    http.route("GET", "/slow", async () => {
      slowRequests.count += 1;
      await new Promise((resolve) => setTimeout(resolve, 500));
      return { slow: true };
    });
    await admin.listTopics();
    return { close: () => producer.close() };
  },
});

/** The signals of the requests to the route /duplex. */
export const duplexSignals: AbortSignal[] = [];

async function closeAsAsked({ query }: HttpRequest, socket: TextSocket): Promise<void> {
  await socket.send("last");
  socket.close(Number(query.get("code")), "done");
}

/** How many requests to the route /slow have begun. */
export const slowRequests = { count: 0 };

/** The endless streams to clients: how many are being written now, and how many bytes have been written to all of them so far. */
export const endlessStreams = { count: 0, bytes: 0 };

async function* endless(signal: AbortSignal): AsyncGenerator<Buffer> {
  endlessStreams.count += 1;
  try {
    const chunk = Buffer.alloc(64 * 1024, "x");
    while (!signal.aborted) {
      endlessStreams.bytes += chunk.length;
      yield chunk;
    }
  } finally {
    endlessStreams.count -= 1;
  }
}

async function* upperCased(body: AsyncIterable<readonly Buffer[]>): AsyncGenerator<string> {
  for await (const chunks of body) yield Buffer.concat(chunks).toString("utf8").toUpperCase();
}

/** The revision of the data of `/kept`, and how often its handler has run. */
export const keptRoute = { revision: 1, calls: 0 };
