import { expect, test } from "vitest";
import type { CliIo } from "../io.ts";
import { reportingRefusal } from "./refusal.ts";

/** Connects to each port in turn, of which only 3 listens. Returns what the user is told. */
async function toldAfter(bootstrapServers: string, ports: readonly number[], waitMs = 30_000): Promise<string[]> {
  const lines: string[] = [];
  const io = { error: (text: string) => lines.push(text) } as unknown as CliIo;
  const refusal = Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
  const connect = ({ port }: { port: number }) => (port === 3 ? Promise.resolve({}) : Promise.reject(refusal));
  const { network } = reportingRefusal(
    io,
    { bootstrapServers, ports: { network: { connect } as never } },
    waitMs,
  ).ports;
  for (const port of ports) await Promise.allSettled([(network as { connect: typeof connect }).connect({ port })]);
  return lines;
}

test("the user is told once, when all addresses have refused", async () => {
  expect(await toldAfter("a:1,a:2", [1, 1])).toEqual([]);
  expect(await toldAfter("a:1,a:2", [1, 2, 1, 2])).toEqual([
    expect.stringMatching(/^No broker listens on a:1, a:2. Waiting up to 30 s; `blum start`/),
  ]);
});

test("nothing is said if a broker has responded, or if the wait is short", async () => {
  expect(await toldAfter("a:3", [3, 1])).toEqual([]);
  expect(await toldAfter("a:1", [1], 2000)).toEqual([]);
});
