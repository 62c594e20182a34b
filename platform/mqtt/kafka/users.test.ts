// Tests how the gateway asks the cluster for the permissions of a client's user.
import type { Admin } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { HttpError, type User } from "@blumfeld/service";
import { expect, test } from "vitest";
import { VirtualClock } from "../../../testing/support/mqtt/virtual-clock.ts";
import type { ClientUser } from "../gateway/ports.ts";
import { Users } from "./users.ts";

test("while the cluster does not answer, all messages wait for one request", async () => {
  const clock = new VirtualClock();
  let answer: (topics: unknown) => void = () => {};
  const answered = new Promise<unknown>((resolve) => {
    answer = resolve;
  });
  let requestCount = 0;
  const describeTopics = (): Promise<unknown> => {
    requestCount++;
    return answered;
  };
  const users = new Users({
    admin: { describeTopics } as unknown as Admin,
    clock,
    timers: clock.timersOf({ isAlive: true }),
    logger: silentLogger,
    method: "NONE",
    ownName: "gateway",
    logIn: () => ({ name: null }) as User,
    logInByExchange: () => expect.unreachable(),
  });
  const user = await new Promise<ClientUser>((done) =>
    users.logIn({ username: null, password: null, certificate: null }, (found) => done(found!)),
  );
  const answers = Array.from(
    { length: 100 },
    () => new Promise((done) => expect(user.allows("WRITE", ["a"], done)).toBeNull()),
  );
  answer([{ name: "a", error: null, authorizedOperations: 1 << 4 }]);
  expect(await Promise.all(answers)).toEqual(answers.map(() => [true]));
  expect(requestCount).toBe(1);
  expect(user.allows("READ", ["a"], () => {})).toEqual([false]);
});

test.each([
  [401, true],
  [503, false],
])("if repeating a login fails with the status %i, it counts as no longer valid: %s", async (status, isRefused) => {
  const clock = new VirtualClock();
  let loginCount = 0;
  const users = new Users({
    admin: {} as Admin,
    clock,
    timers: clock.timersOf({ isAlive: true }),
    logger: silentLogger,
    method: "BEARER",
    ownName: "gateway",
    logIn() {
      if (++loginCount > 1) throw new HttpError(status, "not now");
      return { name: "alice" } as User;
    },
    logInByExchange: () => expect.unreachable(),
  });
  const user = await new Promise<ClientUser>((done) =>
    users.logIn({ username: null, password: Buffer.from("token"), certificate: null }, (found) => done(found!)),
  );
  const answer = await new Promise((done) => user.allows("READ", ["a"], (...all) => done(all)));
  expect(answer).toEqual([null, isRefused]);
});
