// When the doctor takes a service with several possible addresses for dead.
import { HeldPort } from "@blumfeld/host/http";
import { processIo } from "@blumfeld/terminal/io";
import { startHttpServer } from "@blumfeld/testing/support/http-server.ts";
import { expect, onTestFinished, test } from "vitest";
import { dormantResponse } from "../services/dormant-pages.ts";
import { silenceAtAll, silenceOf } from "./service-findings.ts";

test("a service is dead only if none of its addresses responds", async () => {
  await using running = await startHttpServer((_, response) => void response.end());
  const stopped = await startHttpServer(() => {});
  await stopped[Symbol.asyncDispose]();
  const io = { ...processIo, environment: {} };
  const findingAt = (...urls: string[]) => silenceAtAll(io, {}, { title: "gateway", urls });
  expect(await findingAt(stopped.url, running.url)).toBeNull();
  expect(await findingAt(stopped.url, stopped.url)).toMatchObject({ level: "problem" });
});

test.each(["http", "https"])("a service with %s that could not start is a problem", async (scheme) => {
  const text = "Echo could not start: ENOENT";
  const state = { isDormant: false, isSecure: scheme === "https", failure: "no" };
  const held = await HeldPort.open({
    host: "127.0.0.1",
    port: 0,
    respond: (first, isLocal) => dormantResponse(first, { ...state, cause: isLocal ? text : undefined }),
  });
  onTestFinished(() => held.close());
  await using other = await startHttpServer((_, response) => void response.end());
  const io = { ...processIo, environment: {} };
  const url = `${scheme}://127.0.0.1:${held.port}`;
  expect(await silenceOf(io, {}, { title: "Echo", url, mustRun: false })).toMatchObject({ level: "problem", text });
  expect(await silenceAtAll(io, {}, { title: "Echo", urls: [other.url, url] })).toMatchObject({ text });
});
