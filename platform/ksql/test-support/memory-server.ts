// A server in memory for tests of statements and queries, with the default settings.
import { errorText } from "../base/errors.ts";
import { MemoryApi } from "../tester/memory-api.ts";
import { memoryBackend } from "../tester/memory-backend.ts";
import { MemoryEngine } from "../tester/memory-engine.ts";

export class MemoryServer {
  /** What the processing log would get. */
  readonly logged: string[] = [];
  readonly engine = new MemoryEngine({
    hasPartitions: true,
    log: (step, error, _row, outcome) => this.logged.push(`${step} ${outcome}: ${errorText(error)}`),
  });
  readonly api = new MemoryApi(memoryBackend(this.engine));

  static async with(script: string): Promise<MemoryServer> {
    const server = new MemoryServer();
    await server.run(script);
    return server;
  }

  /** Rejects with the body of an error. */
  async post<Body>(path: string, ksql: string): Promise<Body> {
    const { status, text } = await this.api.post(path, { ksql });
    if (status !== 200) throw new Error(await text());
    return JSON.parse(await text());
  }

  /** Resolves with the entities when the queries have processed all records. */
  async run(script: string): Promise<Record<string, unknown>[]> {
    const entities = await this.post<Record<string, unknown>[]>("/ksql", script);
    await this.engine.queries.catchUp();
    return entities;
  }

  /** A tombstone's row ends with the word. */
  async rows(query: string): Promise<unknown[][]> {
    type Element = { row?: { columns: unknown[]; tombstone?: true }; errorMessage?: object };
    const elements = await this.post<Element[]>("/query", query);
    if (elements.at(-1)!.errorMessage !== undefined) throw new Error(JSON.stringify(elements.at(-1)));
    return elements.flatMap(({ row }) =>
      row === undefined ? [] : [row.tombstone ? [...row.columns, "tombstone"] : row.columns],
    );
  }

  /** Writes a record whose key and value are JSON. */
  write(topic: string, key: unknown, value: unknown, timestamp = 0): void {
    const bytesOf = (part: unknown) => (part === null ? null : Buffer.from(JSON.stringify(part)));
    this.engine.cluster.append({ topic, key: bytesOf(key), value: bytesOf(value), timestamp, headers: [] });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.engine.close();
  }
}
