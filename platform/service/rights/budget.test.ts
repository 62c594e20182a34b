import { expect, test } from "vitest";
import { Budget } from "./budget.ts";

const budgetOfTwo = () => new Budget({ what: "sessions", setting: "the.setting", countMax: 2, nextStep: "Close one" });
const ana = { name: "ana", isAdministrator: false };

test("a user's budget limits neither another user nor an administrator", () => {
  const budget = budgetOfTwo();
  budget.take(ana);
  budget.take(ana);
  expect(() => budget.take(ana)).toThrow(
    expect.objectContaining({
      status: 429,
      message: expect.stringContaining("2 sessions, and the.setting allows each user 2"),
    }),
  );
  budget.take({ ...ana, name: "ben" });
  for (let count = 0; count < 5; count++) budget.take({ name: "admin", isAdministrator: true });
});

test("a place comes back once, also after work that fails", async () => {
  const budget = budgetOfTwo();
  budget.take(ana);
  const giveBack = budget.take(ana);
  giveBack();
  giveBack();
  await expect(budget.during(ana, () => Promise.reject(new Error("broken")))).rejects.toThrow("broken");
  budget.take(ana);
  expect(() => budget.take(ana)).toThrow("has 2 sessions");
});

test("work counts while it runs, and the whole budget is free again afterwards", async () => {
  const budget = budgetOfTwo();
  const inTwoPlaces = (work: () => unknown) => budget.during(ana, () => budget.during(ana, async () => work()));
  await expect(inTwoPlaces(() => budget.take(ana))).rejects.toThrow("has 2 sessions");
  expect(await inTwoPlaces(() => "result")).toBe("result");
});

test("a request for several things has to fit as a whole", () => {
  budgetOfTwo().check(ana, 0, 2);
  expect(() => budgetOfTwo().check(ana, 1, 2)).toThrow("User:ana has 1 sessions and asks for 2 more");
  expect(() => budgetOfTwo().check(ana, 4, 3)).toThrow(
    "User:ana has 4 sessions and asks for 3 more, and the.setting allows each user 2. Close one, or ask",
  );
});

test("places may come back in the order in which they were taken", () => {
  const budget = budgetOfTwo();
  const giveBackFirst = budget.take(ana);
  budget.take(ana);
  giveBackFirst();
  budget.take(ana);
  expect(() => budget.take(ana)).toThrow("has 2 sessions");
});
