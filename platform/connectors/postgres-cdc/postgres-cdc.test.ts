// Tests, without a database, what the PostgreSQL connector decides by itself. `npm run check -- compat cdc-postgres` tests the connector with a database.
import { RetriableError } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { unusedSettings } from "../cdc/index.ts";
import { Database } from "./base/database.ts";
import { readPosition } from "./base/position.ts";
import { postgresProblems, unusedPostgresSettings, valueModes } from "./base/settings.ts";
import type { PgType } from "./base/type-catalog.ts";
import { VisibleTransactions } from "./base/visible-transactions.ts";
import { startPlan } from "./reading/start-plan.ts";
import { decodeMessage } from "./replication/pgoutput.ts";
import { defaultOf } from "./values/default-values.ts";
import {
  arrayFrom,
  daysFrom,
  durationFrom,
  hstoreFrom,
  microsOfDay,
  timestampUsFrom,
  utcTimeFrom,
} from "./values/texts.ts";
import { formOf } from "./values/value-types.ts";

const slot = {
  plugin: "pgoutput",
  database: "shop",
  confirmedLsn: 100n,
  isLost: false,
  isActive: false,
  keptBytes: 0,
  lagBytes: 0,
};
const config = { "database.dbname": "shop", "slot.name": "s" };
const at = (lsn: number) => readPosition({ lsn, lsn_commit: lsn, txId: 5, ts_usec: 0 });

test("a run begins with a snapshot, in the log, or not at all", () => {
  const plan = (more: Parameters<typeof startPlan>[0] extends infer F ? Partial<F> : never, mode = "initial") =>
    startPlan({ config: { ...config, "snapshot.mode": mode }, stored: null, slot: null, hasStarted: false, ...more });
  expect(plan({})).toEqual({ reads: "snapshot", isFollowed: true, slot: "create" });
  expect(plan({ slot })).toEqual({ reads: "snapshot", isFollowed: true, slot: "keep" });
  expect(plan({ slot, stored: at(200) })).toEqual({ reads: "log", isFollowed: true, slot: "keep" });
  expect(plan({ slot, stored: at(200) }, "always").reads).toBe("snapshot");
  const again = { hasStarted: true, stored: at(200) };
  expect(plan({ ...again, slot }, "always")).toEqual({ reads: "log", isFollowed: true, slot: "keep" });
  expect(plan(again, "always")).toEqual({ reads: "snapshot", isFollowed: true, slot: "create" });
  expect(plan({}, "no_data")).toEqual({ reads: "log", isFollowed: true, slot: "create" });
  expect(plan({}, "initial_only")).toEqual({ reads: "snapshot", isFollowed: false, slot: "none" });
  expect(plan({ stored: at(200) }, "initial_only").reads).toBe("nothing");
  const unfinished = readPosition({ lsn: 5, snapshot: "INITIAL", snapshot_completed: false });
  expect(plan({ slot, stored: unfinished }).reads).toBe("snapshot");
});

test("changes are not lost in silence", () => {
  const start = (facts: object, mode = "initial") =>
    startPlan({ config: { ...config, "snapshot.mode": mode }, stored: at(200), slot, hasStarted: false, ...facts });
  expect(() => start({ slot: null })).toThrow("the replication slot s is gone");
  expect(() => start({ slot: { ...slot, isLost: true } })).toThrow("max_slot_wal_keep_size");
  expect(() => start({ slot: { ...slot, confirmedLsn: 300n } })).toThrow("another program has moved the slot");
  const trusting = { config: { ...config, "offset.mismatch.strategy": "trust_slot" } };
  expect(start({ ...trusting, slot: { ...slot, confirmedLsn: 300n } }).reads).toBe("log");
  expect(() => start({ slot: { ...slot, plugin: "wal2json" } })).toThrow("belongs to the plugin wal2json");
  expect(() => start({ slot: { ...slot, database: "other" } })).toThrow("belongs to the database other");
  expect(start({ slot: null }, "when_needed")).toEqual({ reads: "snapshot", isFollowed: true, slot: "create" });
  expect(start({ slot: { ...slot, isLost: true } }, "when_needed").slot).toBe("replace");
});

test("only an error of the database is tried again, whatever the names of tables are", () => {
  const database = new Database(config);
  expect(database.explain(new Error("Connection terminated unexpectedly"))).toBeInstanceOf(RetriableError);
  const own = new Error("a change of public.timeouts cannot be read: the column isConnection has a wrong value");
  expect(database.explain(own)).toBe(own);
});

test("settings that have no effect are named, unless they have Debezium's default", () => {
  const given = { ...config, "xmin.fetch.interval.ms": "500", "snapshot.locking.mode": "NONE" };
  const unused = unusedSettings(given, unusedPostgresSettings);
  expect(unused).toEqual({ "xmin.fetch.interval.ms": "the field source.xmin is always null" });
});

test("transactions that a snapshot has seen are known, also where their numbers start over", () => {
  const seen = VisibleTransactions.parse("10:20:12,15/1000")!;
  expect([9, 10, 12, 15, 19, 20].map((xid) => seen.has(xid, 500n))).toEqual([true, true, false, false, true, false]);
  expect(seen.has(9, 1001n)).toBe(false);
  const wrapped = VisibleTransactions.parse(`${2 ** 32 - 2}:${2 ** 32 + 3}:/1000`)!;
  expect([2 ** 32 - 3, 2, 3].map((xid) => wrapped.has(xid, 1n))).toEqual([true, true, false]);
});

test("texts of PostgreSQL are read at their limits", () => {
  expect([daysFrom("0001-01-01"), daysFrom("0044-03-15 BC"), daysFrom("294276-12-31")]).toEqual([
    -719_162, -735_160, 106_762_939,
  ]);
  expect(microsOfDay("24:00:00")).toBe(86_400_000_000);
  expect(timestampUsFrom("2024-02-29 07:04:56.123456+00")).toBe(1_709_190_296_123_456n);
  expect(timestampUsFrom("0044-03-15 12:00:00 BC")).toBe(-63_517_780_800_000_000n);
  expect(utcTimeFrom("01:30:00.5+02")).toBe("23:30:00.5Z");
  expect(durationFrom("P-1M2DT-0.5S")).toEqual({ months: -1, days: 2, micros: -500_000n });
  expect(arrayFrom('[0:1]={{1,NULL},{"a \\"b\\"",""}}')).toEqual([
    ["1", null],
    ['a "b"', ""],
  ]);
  expect([...hstoreFrom('"a"=>"1", "b \\"c"=>NULL')]).toEqual([
    ["a", "1"],
    ['b "c', null],
  ]);
  for (const wrong of ["", "x"]) expect(() => timestampUsFrom(wrong)).toThrow("is not a valid timestamp");
});

test("types and defaults follow the settings", () => {
  const type = (name: string, more: Partial<PgType> = {}): PgType => ({
    oid: 1,
    name,
    kind: "b",
    element: 0,
    delimiter: ",",
    base: 0,
    baseModifier: -1,
    isRequired: false,
    labels: [],
    ...more,
  });
  const modes = valueModes({});
  const form = (name: string, modifier = -1, more = {}) =>
    formOf(type(name), modifier, { ...modes, ...more }, () => undefined);
  const number = form("numeric", (8 << 16) + 2 + 4)!;
  expect(number.type.schema.parameters).toEqual({ scale: "2", "connect.decimal.precision": "8" });
  expect(() => number.type.convert("NaN")).toThrow("set decimal.handling.mode to double or string");
  expect(form("numeric", -1, { decimal: "string" })!.type.convert("NaN")).toBe("NaN");
  expect(form("box")).toBeNull();
  expect(form("box", -1, { hasUnknown: true })!.type.convert("(1,1)")).toEqual(Buffer.from("(1,1)"));
  const money = (digits: number, config = {}) =>
    form("money", -1, valueModes(config, digits))!.type.convert("-$1,234.56");
  expect([0, 2, 3].map((digits) => String(money(digits)))).toEqual(["-123456.00", "-1234.56", "-123.456"]);
  expect(() => money(3, { "money.fraction.digits": "2" })).toThrow("money.fraction.digits=2; set it to 3");
  const text = form("text")!.type;
  expect(defaultOf("'it''s'::text", "text", text)).toBe("it's");
  expect(defaultOf("NULL::character varying", "text", text)).toBeUndefined();
  expect(defaultOf("nextval('s'::regclass)", "int4", form("int4")!.type)).toBe(0);
  expect(defaultOf("'-5'::integer", "int4", form("int4")!.type)).toBe(-5);
  expect(defaultOf("now()", "timestamptz", form("timestamptz")!.type)).toBe("1970-01-01T00:00:00.000000Z");
});

test("damaged messages and wrong settings are named", () => {
  expect(() => decodeMessage(Buffer.from("?"), 0)).toThrow("unknown kind");
  const cut = Buffer.from([
    ...Buffer.from("I"),
    0,
    0,
    0,
    1,
    ...Buffer.from("N"),
    0,
    1,
    ...Buffer.from("t"),
    0,
    0,
    1,
    0,
    65,
  ]);
  expect(() => decodeMessage(cut, 0)).toThrow("is cut off");
  const messages = postgresProblems({ "slot.name": "My Slot", "signal.data.collection": "signals" }).map(
    ({ message }) => message,
  );
  expect(messages.join("\n")).toMatch(
    /database.hostname is not set[\s\S]*slot.name is My Slot[\s\S]*write SCHEMA.TABLE/,
  );
  expect(() => readPosition({ file: "x" })).toThrow("the offset has no lsn");
});

test("a relay that has sent more than its cluster has fails until the user chooses", () => {
  const start = (sentLsn: bigint, strategy = "", facts: object = {}) => {
    const settings = { "blumfeld.outbox.table": "public.o", "blumfeld.outbox.format": "records" };
    const ofRelay = { ...config, ...settings, "offset.mismatch.strategy": strategy };
    const sentSlot = { ...slot, confirmedLsn: sentLsn };
    return startPlan({ config: ofRelay, stored: at(200), hasStarted: false, slot, sentSlot, ...facts }).reads;
  };
  expect(() => start(201n)).toThrow(/The database still has them.*resume=offset/);
  expect([start(200n), start(201n, "trust_offset"), start(201n, "trust_slot")]).toEqual(["log", "log", "log"]);
  expect(() => start(300n, "", { stored: at(50) })).toThrow("begins at 0/64");
});

test("an outbox's relay that has lost its place is not told to read its table again", () => {
  const ofRelay = { ...config, "blumfeld.outbox.table": "public.o", "blumfeld.outbox.format": "records" };
  const facts = { config: ofRelay, stored: at(50), hasStarted: false };
  expect(() => startPlan({ ...facts, slot })).toThrow(/begins at 0\/64.*resume=slot/);
  expect(() => startPlan({ ...facts, slot: null })).toThrow("is gone. Stop the relay");
});

test("a relay without offsets does not send again what another has sent", () => {
  const own = { ...config, "topic.prefix": "b", "blumfeld.outbox.table": "public.o" };
  const facts = { config: own, stored: null, slot, hasStarted: false };
  expect(startPlan(facts).reads).toBe("snapshot");
  expect(() => startPlan({ ...facts, sender: "a" })).toThrow("Keep the name a");
  expect(() => startPlan({ ...facts, sender: "a", slot: null })).toThrow("Keep the name a");
  expect(() => startPlan({ ...facts, sender: "b" })).toThrow(/no offsets.*resume=slot/);
  expect(startPlan({ ...facts, sender: "b", stored: at(100) }).reads).toBe("log");
  expect(startPlan({ ...facts, sender: "b", slot: null }).reads).toBe("snapshot");
  const resumed = { ...facts, sender: "a", config: { ...own, "offset.mismatch.strategy": "trust_slot" } };
  expect(startPlan(resumed)).toEqual({ reads: "log", isFollowed: true, slot: "keep" });
  expect(() => startPlan({ ...resumed, slot: { ...slot, isActive: true } })).toThrow("delete that relay first");
});
