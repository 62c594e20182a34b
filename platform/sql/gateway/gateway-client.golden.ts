// Tests the client with what a real gateway of Flink has answered: a local server sends it the recorded pages.
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { afterEach, describe, expect, test } from "vitest";
import { GatewayClient, type GatewayPage } from "./gateway-client.ts";

interface Line {
  readonly method: string;
  readonly path: string;
  readonly body?: { readonly statement?: string };
  readonly status: number;
  readonly answer: unknown;
}

const file = "sql/gateway.jsonl";
/**
 * The recorded requests and answers. The client that is tested fetches all results as plain text. So statements whose results were recorded only as JSON are
 * left out.
 */
const lines = goldenObjects<Line>(file).filter(({ answer }, _, all) => {
  const { operationHandle } = answer as { operationHandle?: string };
  return (
    operationHandle === undefined ||
    all.some(({ path }) => path.includes(`/${operationHandle}/`) && path.endsWith("PLAIN_TEXT"))
  );
});
let server: Server | null = null;

afterEach(() => void server?.close());

/**
 * Starts a server that gives each request its first recorded answer, and opens a client of it. Some pages without rows were not recorded. If the client asks
 * for one of them, it gets the next recorded page of the same result.
 */
async function replay(): Promise<GatewayClient> {
  const left = [...lines];
  server = createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    const { statement } =
      chunks.length === 0 ? {} : (JSON.parse(Buffer.concat(chunks).toString()) as { statement?: string });
    const [before] = /.*\/result\//.exec(request.url!) ?? [];
    const isSame = (line: Line) => {
      if (line.method !== request.method) return false;
      const isSamePath =
        before === undefined
          ? line.path === request.url
          : line.path.startsWith(before) && line.path.endsWith("PLAIN_TEXT");
      return isSamePath && line.body?.statement === statement;
    };
    const index = left.findIndex(isSame);
    const { answer, status } = left[index] ?? { status: 404, answer: { errors: ["Not found"] } };
    if (before !== undefined) left.splice(index, 1);
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(answer));
  });
  await new Promise<void>((resolve) => server!.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return GatewayClient.open({ url: `http://127.0.0.1:${port}/`, fetch, sleep: () => Promise.resolve() });
}

async function pagesOf(client: GatewayClient, statement: string): Promise<GatewayPage[]> {
  const pages: GatewayPage[] = [];
  for await (const page of client.run(statement)) pages.push(page);
  return pages;
}

describe.skipIf(missingGolden(file))("The client of Flink's SQL gateway", () => {
  const texts = lines.filter(({ path }) => path.startsWith("/v2/") && path.endsWith("PLAIN_TEXT"));
  const operation = /operations\/(O\d+)/.exec(texts[0]?.path ?? "")?.[1];
  const statement = lines.find(({ answer }) => (answer as { operationHandle?: string }).operationHandle === operation)
    ?.body?.statement;

  test("reads a result to its end", async () => {
    const pages = await pagesOf(await replay(), statement!);
    const rows = pages.flatMap((page) => page.rows);
    expect(rows).toEqual(texts.flatMap(({ answer }) => (answer as { results: { data: unknown[] } }).results.data));
    expect(rows).not.toHaveLength(0);
    expect(pages[0]).toMatchObject({ isQueryResult: true, hasContent: true });
  });

  test("tells the innermost cause of a failure", async () => {
    const client = await replay();
    await client.close();
    await expect(pagesOf(client, "SELECT 1")).rejects.toThrow(/^Session 'S2' does not exist\.$/);
  });
});
