// When the doctor takes a service with several possible addresses for dead.
import { processIo } from "@blumfeld/terminal/io";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, test } from "vitest";
import { silenceAtAll } from "./service-findings.ts";

test("a service is dead only if none of its addresses responds", async () => {
  await using running = await startHttpServer((_, response) => void response.end());
  const stopped = await startHttpServer(() => {});
  await stopped[Symbol.asyncDispose]();
  const io = { ...processIo, environment: {} };
  const findingAt = (...urls: string[]) => silenceAtAll(io, {}, { title: "gateway", urls });
  expect(await findingAt(stopped.url, running.url)).toBeNull();
  expect(await findingAt(stopped.url, stopped.url)).toMatchObject({ level: "problem" });
});
