// Tests what a session does when its gateway is overloaded.
import { expect, test } from "vitest";
import { GatewayClient } from "./gateway-client.ts";

/** Opens a session at a gateway that refuses each request so many times, and returns the client's pauses. */
async function pausesAfter(refusalCount: number, headers: Record<string, string>): Promise<number[]> {
  const pauses: number[] = [];
  let requestCount = 0;
  const client = await GatewayClient.open({
    url: "http://127.0.0.1:1",
    sleep: async (ms) => void pauses.push(ms),
    fetch: async () =>
      ++requestCount % (refusalCount + 1) === 0
        ? Response.json({ versions: ["V2"], sessionHandle: "s" })
        : Response.json({ errors: ["The cluster cannot check the login now"] }, { status: 503, headers }),
  });
  await client.heartbeat();
  return pauses;
}

test("each request is sent again up to three times if the gateway asks for that", async () => {
  expect(await pausesAfter(3, { "retry-after": "2" })).toEqual(new Array(9).fill(2000));
  await expect(pausesAfter(4, { "retry-after": "2" })).rejects.toThrow("cannot check the login");
});

test("a request is not sent again if it may have been carried out, or if the wait would be long", async () => {
  await expect(pausesAfter(1, {})).rejects.toMatchObject({ status: 503 });
  await expect(pausesAfter(1, { "retry-after": "11" })).rejects.toMatchObject({ status: 503 });
});
