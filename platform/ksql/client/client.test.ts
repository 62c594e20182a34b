// The client against responses in the shapes that ksqlDB's API describes, cut into pieces at any byte.
import { writeJson } from "@blumfeld/core/json";
import type { HttpFetch } from "@blumfeld/host/http";
import { describe, expect, it } from "vitest";
import { columnsOf, KsqlClient, type RunningQuery } from "./index.ts";

/** A client whose server gives these responses in turn, each in pieces of `size` bytes. */
function clientOf(responses: readonly (string | readonly [number, string])[], size = 1_000) {
  const requests: { path: string; body: Record<string, unknown> }[] = [];
  const fetch: HttpFetch = async (url, init) => {
    const response = responses[requests.length]!;
    requests.push({ path: new URL(url).pathname, body: JSON.parse(String(init.body)) });
    const [status, text] = typeof response === "string" ? [200, response] : response;
    async function* pieces() {
      for (let bytes = Buffer.from(text); bytes.length > 0; bytes = bytes.subarray(size)) yield bytes.subarray(0, size);
    }
    return { status, headers: new Headers(), body: pieces() };
  };
  return { client: new KsqlClient({ url: "http://localhost:1/", fetch }), requests };
}

async function rowsOf(query: RunningQuery, rows: string[] = []): Promise<string[]> {
  for await (const batch of query.rows)
    rows.push(...batch.map(({ isTombstone, values }) => `${isTombstone ? "-" : ""}${writeJson(values)}`));
  return rows;
}

const header = '[{"header":{"queryId":"q1","schema":"`ID` BIGINT KEY, `V` STRING"}}';

describe("KsqlClient", () => {
  it("sends the session and the last sequence number with each request", async () => {
    const status = { "@type": "currentStatus", commandStatus: { status: "SUCCESS" }, commandSequenceNumber: 4 };
    const { client, requests } = clientOf([
      "[]",
      [400, '{"error_code":40001,"message":"no"}'],
      JSON.stringify([status]),
      "[]",
    ]);
    await client.run("DEFINE reset = 'latest'");
    await client.run("define RESET = 'earliest';");
    await client.run(`SET 'auto.offset.reset' = '\${reset}'`);
    await expect(client.run("SET 'nonsense' = '1'")).rejects.toMatchObject({ message: "no", errorCode: 40001 });
    await client.run("DROP STREAM s");
    await client.run("SHOW STREAMS -- all");
    expect(requests.at(-1)).toEqual({
      path: "/ksql",
      body: {
        ksql: "SHOW STREAMS; -- all",
        streamsProperties: { "auto.offset.reset": "earliest" },
        sessionVariables: { RESET: "earliest" },
        commandSequenceNumber: 4,
      },
    });
  });

  it.each([1, 7, 1_000])("keeps digits and tombstones in pieces of %i bytes", async (size) => {
    const rows = '{"row":{"columns":[9223372036854775807,"é]"]}},\n\n{"row":{"columns":[1.10,null],"tombstone":true}}';
    for (const end of ["]", ',\n{"finalMessage":"done"}]\n', ",\n]"]) {
      const query = await clientOf([`${header},\n${rows}${end}`], size).client.query("SELECT * FROM t");
      expect(query.queryId).toBe("q1");
      expect(await rowsOf(query)).toEqual(['[9223372036854775807,"é]"]', "-[1.10,null]"]);
    }
  });

  it.each([
    ['{"errorMessage":{"error_code":50000,"message":"it broke"}}]', "it broke"],
    ["", "has closed the connection before the end of the query"],
  ])("gives the rows before a failure, and then fails", async (end, message) => {
    const query = await clientOf([`${header},\n{"row":{"columns":[1,"a"]}},\n${end}`]).client.query("SELECT 1");
    const rows: string[] = [];
    await expect(rowsOf(query, rows)).rejects.toThrow(message);
    expect(rows).toEqual(['[1,"a"]']);
  });

  it("says what a server of another kind has sent", async () => {
    const { client } = clientOf(["<html>", [502, "Bad Gateway"], "<html>"]);
    await expect(client.run("SHOW TYPES")).rejects.toThrow("does not respond like a ksqlDB server: <html>");
    await expect(client.run("SELECT 1")).rejects.toThrow("responds with status 502: Bad Gateway");
    await expect(client.run("SELECT 1")).rejects.toThrow("does not respond like a ksqlDB server");
  });

  it("reads the columns of a schema", () => {
    expect(
      columnsOf("`a, ``b` INTEGER KEY, `M` MAP<STRING, STRUCT<`>` DECIMAL(4, 2)>>, `H` BYTES HEADER(',')"),
    ).toEqual([
      { name: "a, `b", type: "INTEGER", isKey: true },
      { name: "M", type: "MAP<STRING, STRUCT<`>` DECIMAL(4, 2)>>", isKey: false },
      { name: "H", type: "BYTES", isKey: false },
    ]);
  });
});
