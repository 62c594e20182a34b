import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { readBrokerKeys, writeBrokerKeys } from "./broker-keys.ts";

test(
  "keys are asked for only over TLS, and are sent again only when they have changed",
  withFakes(async ({ source }) => {
    const keys = { refusal: null, digest: "one", hashes: [], files: [{ name: "a", text: "b" }] };
    const request = vi.fn();
    source.stub({ request });
    expect(await readBrokerKeys(source)).toEqual({
      refusal: expect.stringContaining("no TLS"),
      digest: "",
      hashes: [],
      files: [],
    });
    Object.assign(source.options, { tls: {} });
    const read = (response: object) => {
      request.mockResolvedValueOnce(response);
      return readBrokerKeys(source);
    };
    expect([
      await read({ keys }),
      await read({}),
      await read({ errorMessage: "why" }),
      await read({ keys: { digest: "one" } }),
    ]).toMatchObject([keys, { refusal: expect.stringContaining("0.5") }, { refusal: "why" }, keys]);
    expect(request.mock.calls.map(([, , { knownKeys }]) => knownKeys)).toEqual(["", "one", "one", "one"]);
    request.mockRejectedValueOnce(source.failure(refusal));
    expect((await readBrokerKeys(source)).refusal).toBe(source.failure(refusal).message);
    const write = async (...results: object[]) => {
      request.mockResolvedValueOnce({ results });
      return (await writeBrokerKeys(source, {}))?.message;
    };
    expect([
      await write({ errorCode: 0 }),
      await write(),
      await write({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage: "why" }),
    ]).toMatchInlineSnapshot(`
  [
    undefined,
    "east:1: it takes no keys (UNSUPPORTED_VERSION)",
    "east:1: why (INVALID_REQUEST)",
  ]
`);
  }),
);
