// Tests when the delegation token of a user is replaced.
import { Admin, KafkaError } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { VirtualTime } from "@blumfeld/host/simulated";
import { afterEach, expect, test, vi } from "vitest";
import { DelegatedUser, type DelegationParts } from "./delegated-user.ts";

const hourMs = 3_600_000;
afterEach(() => void vi.restoreAllMocks());

async function acting() {
  const time = new VirtualTime();
  const state = { wallMs: 0, tokenCount: 0 };
  const login = vi.spyOn(Admin.prototype, "describeCluster").mockResolvedValue(undefined as never);
  const service = {
    async createToken({ owner }: { owner?: string }) {
      if (owner !== undefined) state.tokenCount++;
      return { id: `token-${state.tokenCount}`, hmac: Buffer.of(1), issuedMs: 0, expiresMs: 24 * hourMs };
    },
    expireToken: async () => 0,
  };
  const clock = { wallMs: () => state.wallMs };
  const cluster = { bootstrapServers: "127.0.0.1:1" };
  const parts = { cluster, service, mechanism: "SCRAM-SHA-256", clock, timers: time, logger: silentLogger };
  const delegated = new DelegatedUser("app", false, parts as unknown as DelegationParts);
  const { sasl } = await delegated.user.clientOptions();
  return { delegated, login, state, time, logIn: () => (sasl as { username: string }).username };
}

test("after a machine's sleep, the token is replaced at its next use or check, until the user is closed", async () => {
  const { delegated, logIn, state, time } = await acting();
  state.wallMs = 12 * hourMs - 1;
  await delegated.user.admin();
  expect(logIn()).toBe("token-1");
  state.wallMs++;
  await Promise.all([delegated.user.admin(), delegated.user.admin()]);
  await time.advance(1);
  expect(logIn()).toBe("token-2");
  await time.advance(30_000);
  state.wallMs += 48 * hourMs;
  await time.advance(10_000);
  expect(logIn()).toBe("token-3");
  await delegated.close();
  state.wallMs += 48 * hourMs;
  await time.advance(30_000);
  expect(state.tokenCount).toBe(3);
});

test.each([
  ["SASL_AUTHENTICATION_FAILED", "token-2"],
  ["CLIENT_TIMEOUT", "token-1"],
] as const)("after a login that fails with %s, clients get %s", async (code, wanted) => {
  const { delegated, logIn, login, time } = await acting();
  await time.advance(10_000);
  login.mockRejectedValueOnce(new KafkaError({ code, message: "no", retriable: false }));
  await time.advance(30_000);
  expect(logIn()).toBe("token-1");
  await time.advance(10_000);
  expect(logIn()).toBe(wanted);
  await delegated.close();
});

test.each([
  [12, true],
  [22, false],
])("after %i hours, a request goes on while the next token is slow to come: %s", async (hours, wanted) => {
  const { delegated, login, state, time } = await acting();
  login.mockReturnValueOnce(new Promise((resolve) => time.after(100, () => resolve(undefined as never))));
  state.wallMs = hours * hourMs;
  const onAdmin = vi.fn();
  void delegated.user.admin().then(onAdmin);
  await time.advance(50);
  expect(onAdmin.mock.calls.length > 0).toBe(wanted);
  await time.advance(50);
  await delegated.close();
});
