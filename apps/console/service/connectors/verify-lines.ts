// Lets the Connect worker compare a sink's copies with their tables, and passes what it reports on to the page.

import type { CopyFacts, CopyList, Verification } from "@blumfeld/connect/client";
import { ConnectCallError, type ConnectClient, pathOf } from "@blumfeld/connect/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { VerifyLine, VerifyRequest } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";

const pollMs = 400;

const isRefusal = (error: unknown): error is ConnectCallError =>
  error instanceof ConnectCallError && [400, 404, 409].includes(error.status);

/** A null sends the lines so far. */
export async function* verifyLines(
  connect: ConnectClient,
  body: unknown,
  signal: AbortSignal,
): AsyncGenerator<VerifyLine | null> {
  const { sink, table } = Object(body) as VerifyRequest;
  if (typeof sink !== "string") throw badRequest("the request names no sink");
  const all = (await connect.call("GET", `${pathOf(sink)}/copies`).catch((error: unknown) => {
    throw isRefusal(error) ? badRequest(error.message) : error;
  })) as CopyList;
  const copies = all.copies.filter((facts) => table === undefined || facts.table === table || facts.copy === table);
  if (table === undefined || copies.length === 0)
    for (const { reason, topic } of all.refused) yield { kind: "refused", name: topic, reason };
  if (copies.length === 0)
    yield { kind: "refused", name: table ?? sink, reason: `${sink} keeps no such copy that can be compared` };
  for (const facts of copies) {
    if (signal.aborted) return;
    try {
      yield* compare(connect, facts, signal);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      yield { kind: "refused", name: facts.copy, reason: error.message };
    }
  }
}

async function* compare(connect: ConnectClient, facts: CopyFacts, signal: AbortSignal) {
  const path = `${pathOf(facts.sink)}/verifications`;
  let shown = (await connect.call("POST", path, { table: facts.table, copy: facts.copy })) as Verification;
  try {
    while (shown.state === "running" && !signal.aborted) {
      yield { kind: "progress", facts, progress: shown.progress } as const;
      yield null;
      await sleep(systemTimers, pollMs, signal);
      shown = (await connect.call("GET", `${path}/${shown.id}`)) as Verification;
    }
  } finally {
    if (shown.state === "running") await connect.call("DELETE", `${path}/${shown.id}`);
  }
  const { error, result } = shown;
  if (result !== null) yield { kind: "result", facts, result } as const;
  else if (error !== null) yield { kind: "refused", name: facts.copy, reason: error } as const;
}
