// What the variants for both SQL dialects share: the flights that come in, and the results that change on the screen.

import { tableLines } from "@blumfeld/cli/sql/result-text.ts";
import type { ShownColumn, ShownRow } from "@blumfeld/cli/sql/shell-session.ts";
import { Producer } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { colors } from "@blumfeld/terminal/colors";
import type { CliIo } from "@blumfeld/terminal/io";
import { departureMs, flightsTopic, readFlights } from "./flights.ts";

const portionSize = 250;
const portionPauseMs = 40;
export const redrawMs = 100;

/** What a query has returned so far. */
export interface Result {
  /** Its first line is a comment, which becomes the result's title. */
  readonly query: string;
  readonly columns: readonly ShownColumn[];
  readonly rows: readonly ShownRow[];
}

/** Sends the flights, and shows the results until all of `queries` have ended. A terminal shows them meanwhile too. */
export async function showWhileFlightsComeIn(
  io: CliIo,
  bootstrapServers: string,
  queries: readonly Promise<void>[],
  results: () => readonly Result[],
): Promise<void> {
  let lineCount = 0;
  const draw = (): void => {
    const lines = results().flatMap(({ columns, query, rows }) => [
      colors.bold(query.split("\n", 1)[0]!.slice(3)),
      ...tableLines(columns, rows, { withKinds: false, widths: [], withHead: true }),
      "",
    ]);
    io.out(`${lineCount === 0 ? "" : `\x1b[${lineCount}A\x1b[J`}${lines.join("\n")}\n`);
    lineCount = lines.length;
  };
  const redraws = io.isTerminal ? setInterval(draw, redrawMs) : undefined;
  const sending = sendFlights(bootstrapServers, io.isTerminal ? portionPauseMs : 0);
  try {
    await Promise.all([sending, ...queries]);
  } finally {
    clearInterval(redraws);
    // If a query has failed, flights may still be on their way, and the broker must not stop before they have arrived.
    await Promise.allSettled([sending]);
  }
  draw();
}

/** Sends them in the order of their departure. The pause after each portion lets one watch the results change. */
async function sendFlights(bootstrapServers: string, pauseMs: number): Promise<void> {
  await using producer = new Producer({ bootstrapServers });
  const flights = readFlights();
  for (let sent = 0; sent < flights.length; sent += portionSize) {
    const portion = flights.slice(sent, sent + portionSize);
    await producer.send(portion.map((value) => ({ topic: flightsTopic, value, timestamp: departureMs(value) })));
    if (pauseMs > 0) await sleep(systemTimers, pauseMs);
  }
}
