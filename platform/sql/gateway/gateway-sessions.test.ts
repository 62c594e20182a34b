import { PlatformAcls } from "@blumfeld/core/security";
import { silentLogger } from "@blumfeld/host/logging";
import { Budget } from "@blumfeld/service";
import { UserRights } from "@blumfeld/service/rights/user-rights.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { SqlEngine } from "../session/engine.ts";
import { plainEngine } from "../session/test-support/plain-engine.ts";
import { GatewaySessions, submit } from "./gateway-sessions.ts";

const unused = (): never => expect.unreachable();
const user = { name: null, admin: unused, clientOptions: unused, authorization: unused };
let engine: SqlEngine;
let sessions: GatewaySessions;

const budget = new Budget({ what: "things", setting: "limit", countMax: 1, nextStep: "Wait" });

beforeEach(() => {
  engine = plainEngine();
  sessions = new GatewaySessions({
    openRunner: (settings) => engine.openRunner(settings),
    rights: { of: async () => new UserRights(null, true, new PlatformAcls([])), refusal: unused, watch: unused },
    budgets: { sessions: budget, statementCharacters: budget },
    logger: silentLogger,
    now: () => 0,
    idleMsMax: 1_000,
  });
});

afterEach(() => engine.close());

test("Statements that wait while their session is closed do not start", async () => {
  const handle = await sessions.open(new Map(), user);
  const session = sessions.get(handle, user, "");
  submit(session, "CREATE TABLE endless (n INT) WITH ('connector' = 'datagen')");
  submit(session, "SELECT * FROM endless");
  await sessions.close(handle);
  await session.starts.settled();
  expect(engine.jobs.all()).toEqual([]);
});

test("An operation that was canceled before its start stays canceled, and starts no job", async () => {
  const session = sessions.get(await sessions.open(new Map(), user), user, "");
  for (const text of ["SELECT nothing", "CREATE TABLE t (n INT) WITH ('connector' = 'blackhole')"]) {
    const operation = session.operations.get(submit(session, text))!;
    operation.status = "CANCELED";
    await session.starts.settled();
    expect(operation.status).toBe("CANCELED");
  }
  await expect(session.runner.execute("DESCRIBE t")).rejects.toThrow("There is no table");
});

test("The settings of a statement hold for it alone, also if it fails, and SET still changes the session", async () => {
  const usual = new Map([["pipeline.name", "usual"]]);
  const own = new Map(Object.entries({ "pipeline.name": "own", more: "1" }));
  const session = sessions.get(await sessions.open(usual, user), user, "");
  const pending = session.settings.execute("SELECT 1", own);
  expect(session.settings.ofSession).toEqual(usual);
  await pending;
  const handle = submit(session, "SELECT 2", own);
  submit(session, "SELECT nothing", own);
  submit(session, "SELECT 3");
  submit(session, "SET 'more' = '2'", own);
  await session.starts.settled();
  expect(
    engine.jobs
      .all()
      .map(({ name }) => name)
      .sort(),
  ).toEqual(["own", "own", "usual"]);
  expect(session.settings.ofSession).toEqual(new Map([...usual, ["more", "2"]]));
  expect(session.operations.get(handle)!.characters).toBe(29);
  submit(session, "RESET 'more'", own);
  await session.starts.settled();
  expect(session.settings.ofSession).toEqual(usual);
});
