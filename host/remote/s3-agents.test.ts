import { globalAgent } from "node:https";
import { expect, onTestFinished, test } from "vitest";
import { s3Agents } from "./s3-agents.ts";

test("the agents get the proxy of Node's own agent", () => {
  const proxyEnv = { HTTPS_PROXY: "http://127.0.0.1:1" };
  const { options } = globalAgent;
  globalAgent.options = Object.assign({}, options, { proxyEnv });
  onTestFinished(() => {
    globalAgent.options = options;
  });
  expect(s3Agents(true)).toMatchObject({ httpAgent: { options: { proxyEnv } }, httpsAgent: { options: { proxyEnv } } });
});
