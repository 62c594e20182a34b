// Tests which readings are planned, what they do to notices and changes, and when the state is stored.
import { RetriableError, type SourceRecord } from "@blumfeld/connect";
import { expect, test, vi } from "vitest";
import { resyncHeader } from "../../base/log-position.ts";
import { columnDropped, type Loss, tableReplaced } from "./losses.ts";
import { Resyncs, type ResyncsOptions } from "./resyncs.ts";
import type { TableReading } from "./table-reading.ts";

const idOf = (name: string, namespace = "s") => ({ namespace, name });
const a = idOf("a");
const auto = { config: { "blumfeld.resync.mode": "auto" } };
const compacted = { destinations: { topicOf: ({ topic }: SourceRecord) => topic, isCompacted: async () => true } };
const shared = { destinations: { topicOf: () => "all", isCompacted: async () => false } };
const loss = columnDropped(a, "x");
const knownOf = (shape: number | null, others = [idOf("b")]) => ({
  facts: {},
  tables: new Map([a, ...others].map((id) => [`${id.namespace}.${id.name}`, { id, shape: id === a ? shape : 1 }])),
});
const change = (topic: string, key: number | null = 1, op = "c") =>
  ({
    topic,
    key,
    headers: [],
    value: { op, after: "?", source: { db: "s", table: topic } },
  }) as unknown as SourceRecord;
const turn = () => new Promise(setImmediate);

/** A connector whose polls and readings the test drives step by step. */
async function opened(options: Partial<ResyncsOptions> = {}, known = knownOf(1)) {
  const queued: SourceRecord[] = [];
  const queue = {
    lastOffset: { at: 0 } as object | null,
    detour: null as ((records: SourceRecord[], bytes: number) => unknown) | null,
    push(records: SourceRecord[]) {
      queued.push(...records);
      return null;
    },
    wake: () => {},
  };
  let losses: Loss[] = [];
  const notices = {
    has: () => false,
    lose: (one: Loss) => void losses.push(one),
    repair(table: string, needs: string, about?: string) {
      losses = losses.filter((one) => one.table !== table || one.needs !== needs || one.about !== (about ?? one.about));
    },
  };
  const logger = { info: vi.fn() };
  const destinations = { ...compacted.destinations, isCompacted: async () => false };
  const usual = { config: {}, from: null, queue, notices, destinations, logger } as unknown as ResyncsOptions;
  const resyncs = new Resyncs({ ...usual, ...options });
  const runs: { reading: TableReading; end(): void; fail(error: Error): void }[] = [];
  const source = {
    read: (_: unknown, reading: TableReading) => new Promise<void>((end, fail) => runs.push({ reading, end, fail })),
    fail: vi.fn(),
  };
  const poll = async () => {
    await turn();
    const records = resyncs.withState(queued.splice(0));
    resyncs.onPolledAgain();
    await turn();
    return records;
  };
  resyncs.open({ partition: {}, topicOf: ({ name }) => name, sampleTruncate: ({ name }) => change(name) });
  await resyncs.report({ known });
  return {
    destinations,
    logger,
    notices,
    poll,
    queue,
    resyncs,
    runs,
    source,
    firstPoll: await poll(),
    attach: () => resyncs.attach(source),
    said: () => losses.map(({ about, needs }) => `${about}:${needs}`).join(),
    plan: () => resyncs.list().map(({ isRowsOnly, table }) => `${table} ${isRowsOnly ? "rows" : "all"}`),
    request: async (table: string, isRowsOnly = false) =>
      (await Promise.all([resyncs.request({ table, isRowsOnly }), poll()]))[0],
    passes(record: SourceRecord): boolean {
      queue.detour?.([record], 1);
      return queue.detour === null || queued.includes(record);
    },
  };
}

test.each([
  [{}, 1, { losses: [loss] }, [], "column x:rows"],
  [{}, 1, { joined: [a] }, ["s.a rows"], "joined:rows"],
  [{}, null, { joined: [a], known: knownOf(1) }, ["s.a rows"], "returned:truncate,joined:rows"],
  [auto, 1, { joined: [a] }, ["s.a all"], "joined:rows"],
  [auto, null, { losses: [loss] }, ["s.a all"], "column x:rows"],
  [auto, 1, { losses: [{ ...loss, isBlocked: true }] }, [], "column x:rows"],
  [auto, 1, { losses: [{ ...loss, table: "s.z" }, loss] }, ["s.a all"], "column x:rows,column x:rows"],
  [{ ...auto, ...compacted }, null, { losses: [loss] }, [], "column x:rows"],
  [{ ...auto, ...compacted }, 1, { losses: [loss] }, ["s.a rows"], "column x:rows"],
  [{ ...auto, destinations: undefined }, 1, { joined: [a] }, [], "joined:rows"],
])("findings plan readings, raise notices and are stored at once (%#)", async (options, shape, found, plan, said) => {
  const lab = await opened(options, knownOf(shape));
  await lab.resyncs.report(found);
  expect([lab.plan(), lab.said(), await lab.poll()]).toMatchObject([plan, said, [{ isMilestone: true }]]);
  const { resyncs } = lab;
  const isPlanned = plan.length > 0;
  expect([resyncs.hasPlanned, resyncs.isPlanned(a), resyncs.isPlanned(idOf("b"))]).toEqual([
    isPlanned,
    isPlanned,
    false,
  ]);
});

test.each([
  [{ "snapshot.mode": " No_Data " }, 0],
  [{ "snapshot.mode": "configuration_based" }, 0],
  [{ "snapshot.mode": "configuration_based", "snapshot.mode.configuration.based.snapshot.data": "true" }, 1],
  [{ "snapshot.include.collection.list": "s.b" }, 0],
  [{ "snapshot.include.collection.list": "s.a" }, 1],
])("with %j, a new table is read %i times", async (config, count) => {
  const lab = await opened({ config }, knownOf(null));
  await lab.resyncs.report({ joined: [a] });
  expect([lab.plan().length, lab.said() === ""]).toEqual([count, count === 0]);
});

test("the first tables are stored at once, and a harmless change with the next record", async () => {
  const lab = await opened();
  await lab.resyncs.report({ known: knownOf(2) });
  expect([lab.firstPoll.length, await lab.poll()]).toEqual([1, []]);
  lab.queue.push([change("a"), change("b")]);
  const [first, last] = await lab.poll();
  const restarted = new Resyncs({ config: auto.config, from: last!.sourceOffset } as unknown as ResyncsOptions);
  expect([first, restarted.known(), restarted.isAutomatic]).toEqual([change("a"), knownOf(2), false]);
  lab.queue.lastOffset = null;
  await lab.resyncs.report({ losses: [loss] });
  expect(await lab.poll()).toEqual([]);
});

test("a request is refused before the log is followed, and for a name that is unclear", async () => {
  const lab = await opened({}, knownOf(1, [idOf("a", "t"), ...[..."bcdefghij"].map((name) => idOf(name))]));
  expect(await lab.request("b")).toMatchObject({ reason: "not now" });
  lab.attach();
  expect(await lab.request("a")).toMatchObject({ message: "Several tables are called a. Name one of these: s.a, t.a" });
  expect(await lab.request("z")).toMatchObject({ message: expect.stringMatching(/these: s.a, .* s.i and 1 more$/) });
  expect(await lab.request("s.a")).toMatchObject({
    message: expect.stringMatching(/because the topic a .*Either give/),
  });
  expect(await lab.request("s.a", true)).toMatchObject({ state: "waiting", rows: 0, rowsEstimate: null });
  lab.queue.lastOffset = null;
  expect(await lab.request("b")).toMatchObject({ reason: "not now" });
});

test.each([
  ["waiting", true, false, ["s.b all", "s.a all"]],
  ["waiting", false, true, ["s.b all", "s.a all"]],
  ["started", true, true, ["s.a rows"]],
  ["started", false, false, ["s.a all"]],
  ["started", false, true, ["s.a all"]],
  ["started", true, false, ["s.a rows", "s.a all"]],
  ["holding", false, false, ["s.a all", "s.a all"]],
])("a %s reading (rows only: %s) and a request (%s) become %j", async (state, first, second, expected) => {
  const lab = await opened();
  lab.attach();
  if (state === "waiting") await lab.request("b");
  await lab.request("a", first);
  const ids = lab.resyncs.list().map(({ id }) => id);
  if (state === "holding") lab.runs[0]!.reading.hold();
  const answer = await lab.request("a", second);
  expect([lab.plan(), lab.runs.length, answer]).toEqual([expected, 1, lab.resyncs.list().at(-1)]);
  expect([answer, lab.resyncs.list()[ids.length - 1]!.id]).toMatchObject([{ state: "waiting" }, ids.at(-1)]);
});

test.each([
  [{}, { joined: [a] }, [true, false, false, true]],
  [{ ...auto, ...compacted }, { joined: [a] }, [true, false, false, true]],
  [auto, { losses: [loss] }, [false, false, false, true]],
  [{ ...auto, ...compacted }, { losses: [loss] }, [true, true, true, true]],
])(
  "a planned reading replaces changes, also after a restart (%#)",
  async (given: Partial<ResyncsOptions>, found, expected) => {
    const options = { ...given, config: { ...given.config, "unavailable.value.placeholder": "?" } };
    const first = await opened(options);
    await first.resyncs.report(found);
    const second = await opened({ ...options, from: (await first.poll())[0]!.sourceOffset });
    for (const lab of [first, second])
      expect([change("a"), change("a", null), change("a", 1, "u"), change("b")].map(lab.passes)).toEqual(expected);
  },
);

test("a loss drops the changes before its reading, which keeps those that it holds", async () => {
  const lab = await opened(auto);
  lab.attach();
  await lab.request("a");
  expect(lab.passes(change("a"))).toBe(true);
  await lab.resyncs.report({ losses: [loss] });
  await lab.request("a");
  expect(lab.passes(change("a"))).toBe(false);
  lab.runs[0]!.reading.hold();
  expect(lab.queue.detour!([change("a", 2), change("b")], 2 ** 26)).toBeNull();
  expect(lab.queue.detour!([change("a", 3)], 2 ** 25)).toBeInstanceOf(Promise);
  await lab.resyncs.report({ losses: [loss] });
  await lab.poll();
  lab.passes(change("a", 4));
  lab.runs[0]!.end();
  expect((await lab.poll()).flatMap(({ key }) => key ?? [])).toEqual([2, 3]);
  expect([lab.said(), lab.runs[1]!.reading.attempt]).toEqual(["resync:truncate,column x:rows", 2]);
});

test.each([
  [false, "resync:truncate", ""],
  [true, "table:truncate,resync:truncate,resync:rows", "table:truncate,resync:truncate,"],
])("a reading (rows only: %s) ends the earlier notices, and its own once stored", async (isRowsOnly, during, after) => {
  const lab = await opened({}, knownOf(null));
  lab.attach();
  await lab.resyncs.report({ losses: [loss, tableReplaced(a), { ...tableReplaced(a), about: "resync" }] });
  await lab.request("a", isRowsOnly);
  const { end, reading } = lab.runs[0]!;
  reading.hold();
  Object.assign(reading, { rows: 2, rowsEstimate: 3 });
  end();
  await turn();
  expect([lab.said(), lab.resyncs.list()]).toMatchObject([during, [{ state: "reading", rows: 2, rowsEstimate: 3 }]]);
  expect(lab.queue.detour).toBeNull();
  await lab.resyncs.report({ losses: [loss, tableReplaced(a)] });
  await lab.request("b");
  expect(lab.said()).toBe(`${after}column x:rows,table:truncate`);
  expect([...lab.resyncs.known()!.tables.keys()]).toEqual(isRowsOnly ? ["s.a", "s.b"] : ["s.b"]);
  expect(lab.logger.info).toHaveBeenCalledWith({ table: "s.a", rows: 2 }, "a table was read again");
  // A crash may have come before the withdrawal.
  lab.notices.lose({ ...loss, about: "resync" });
  lab.attach();
  expect(lab.said()).not.toContain("resync:rows");
});

test("a retriable error keeps the reading planned, and a new obstacle fails it", async () => {
  const lab = await opened({}, knownOf(null));
  lab.attach();
  await lab.request("a");
  const { fail, reading } = lab.runs[0]!;
  reading.hold();
  fail(new RetriableError("away"));
  await turn();
  lab.resyncs.detach();
  expect([lab.source.fail.mock.calls.length, reading.isHolding, lab.queue.detour]).toEqual([1, false, null]);
  expect(await lab.request("b")).toMatchObject({ reason: "not now" });
  lab.attach();
  lab.resyncs.detach();
  await lab.poll();
  lab.destinations.isCompacted = async () => true;
  lab.attach();
  await lab.poll();
  await lab.poll();
  lab.attach();
  expect(lab.resyncs.list()).toMatchObject([{ state: "failed", error: expect.stringMatching(/compacted.*; set the/) }]);
  expect([lab.said(), lab.runs.length, lab.resyncs.known()]).toEqual([
    "resync:truncate,resync:truncate",
    1,
    knownOf(null),
  ]);
});

test.each([
  [{}, false],
  [shared, false],
  [{ ...shared, ...auto }, true],
  [compacted, true],
])("a TRUNCATE is withheld only where it would do harm (%#)", async (options, isWithheld) => {
  const lab = await opened(options);
  const truncate = { ...change("a"), isForEveryPartition: true };
  const ofReading = { ...truncate, headers: [{ name: resyncHeader, schema: null, value: "id" }] };
  const sent = await lab.resyncs.withoutRefusedTruncates([truncate, change("a"), ofReading, truncate]);
  expect(sent.map(({ isOffsetOnly = false }) => isOffsetOnly)).toEqual([isWithheld, false, false, isWithheld]);
});

test.each([
  { db: "s", table: "a" },
  { db: "shop", schema: "s", table: "a" },
])("the notice of a withheld TRUNCATE names the table of %j, and the reason", async (source) => {
  const lab = await opened(compacted);
  const lose = vi.spyOn(lab.notices, "lose");
  await lab.resyncs.withoutRefusedTruncates([{ ...change("a"), value: { source }, isForEveryPartition: true }]);
  const text = expect.stringContaining("of a still have its rows: the topic a is compacted");
  expect(lose.mock.calls).toMatchObject([[{ table: "s.a", text }]]);
});

test("a new table is read at once, without a truncate if another new one shares its topic", async () => {
  const lab = await opened(auto);
  const joined = [idOf("c"), idOf("c", "t")];
  lab.attach();
  await lab.resyncs.report({ known: knownOf(1, [...joined, idOf("d")]), joined: [...joined, idOf("d")] });
  await lab.poll();
  const said = lab.said();
  await lab.resyncs.report({ known: knownOf(1, joined) });
  expect([lab.plan(), lab.runs.length, lab.said()]).toEqual([["s.c rows", "t.c rows", "s.d all"], 1, said]);
});

test("a table that returns may have stale rows, and lacks rows until its reading has ended", async () => {
  const lab = await opened({}, knownOf(null));
  const lose = vi.spyOn(lab.notices, "lose");
  await lab.resyncs.report({ known: knownOf(1), joined: [a] });
  await lab.resyncs.report({ joined: [a] });
  expect(lab.resyncs.list()).toMatchObject([{ state: "waiting", rows: 0 }]);
  lab.attach();
  await lab.poll();
  lab.runs[0]!.reading.hold();
  expect(lose.mock.calls.map(([{ kind }]) => kind)).toEqual(["doubtful", "missing", "missing", "missing"]);
  expect(lab.resyncs.list()).toMatchObject([{ state: "reading" }]);
});

test("a table stays known after its reading, and an unknown name is refused", async () => {
  const lab = await opened();
  lab.attach();
  await lab.request("a");
  lab.runs[0]!.end();
  await lab.poll();
  const message = "The connector reads no table z. Name one of these: s.a, s.b";
  expect(await lab.request("z")).toEqual({ reason: "unknown", message });
});
