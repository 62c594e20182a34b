// An instance of the service, with stand-ins for its topic and its election: it acts only while it leads.
import { Admin } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { parseSettings } from "@blumfeld/core/settings";
import { MetricRegistry } from "@blumfeld/host/metrics";
import { VirtualTime } from "@blumfeld/host/simulated";
import { LeaderElection, type LeaderElectionOptions, TopicTable } from "@blumfeld/service";
import { afterEach, expect, test, vi } from "vitest";
import { balancerSettings, type SettingTexts, type StateRecord, stateRecord } from "../state/index.ts";
import { gigabyte, kafkaError, loggerInto, MemoryCluster } from "../test-support/index.ts";
import { balancerService } from "./balancer-service.ts";

afterEach(() => void vi.restoreAllMocks());

/** Broker 1 is being drained, and has two replicas. `failures` are those of the next calls with these names. */
async function setUp(settings: SettingTexts = {}, failures: Record<string, Error> = {}) {
  const cluster = new MemoryCluster(3);
  cluster.addTopic("t", [2, 1], [2, 1]);
  for (const [name, call] of Object.entries(cluster.admin))
    vi.spyOn(Admin.prototype, name as "close").mockImplementation(call);
  const events: string[] = [];
  const happen = async (event: string): Promise<void> => {
    events.push(event);
    const failure = failures[event];
    delete failures[event];
    if (failure !== undefined) throw failure;
  };
  vi.spyOn(Admin.prototype, "close").mockImplementation(() => happen("close admin"));
  let store = (_: StateRecord): void => {};
  vi.spyOn(TopicTable, "open").mockImplementation(async ({ onRecord, topic, transactionalId }) => {
    expect([topic, transactionalId]).toEqual(["_balancer", "_balancer"]);
    await happen("open");
    store = ({ key, value }) => onRecord({ keyText: () => key, valueText: () => value } as never);
    store(stateRecord("drain", 1, { paths: null, isRemoved: false }));
    const write = async (records: StateRecord[]): Promise<void> => {
      await happen("write");
      records.forEach(store);
    };
    return { write, claimWrites: () => happen("claim"), close: () => happen("close table") } as unknown as TopicTable;
  });
  let election: LeaderElectionOptions | undefined;
  vi.spyOn(LeaderElection, "join").mockImplementation(async (options) => {
    election = options;
    await happen("join");
    return { close: () => happen("leave") } as LeaderElection;
  });
  const time = new VirtualTime();
  const meter = new MetricRegistry();
  const logged: string[] = [];
  const errors: unknown[] = [];
  const parsed = parseSettings(balancerSettings, settings);
  const context = {
    cluster: { bootstrapServers: "127.0.0.1:1" },
    settings: parsed.ok && parsed.settings,
    clock: time,
    timers: time,
    random: seededRandom(1),
    logger: loggerInto(logged),
    meter,
    fail: (error: unknown) => errors.push(error),
  };
  const started = balancerService.start(context as never);
  await Promise.allSettled([started]);
  /** Returns the session in which the leader is known. */
  const elect = async (isSelf: boolean | null): Promise<AbortController> => {
    const session = new AbortController();
    await election!.onLeader!(isSelf === null ? null : { isSelf, url: "", generation: 1, signal: session.signal });
    await time.settle();
    return session;
  };
  const metrics = () =>
    Object.fromEntries(
      [...meter.renderKept().matchAll(/^blumfeld_balancer_(\S+) (.*)$/gm)].map(([, a, b]) => [a, +b!]),
    );
  return { cluster, time, started, events, failures, logged, errors, elect, metrics, store };
}

test("only the leader acts, after it has fenced its predecessor, and it counts what it moves", async () => {
  const { cluster, elect, events, metrics, store, time } = await setUp({ "moves.max": "1", mode: "off" });
  await elect(false);
  await time.advance(20_000);
  expect([cluster.requests, Object.values(metrics())]).toEqual([[], Array(8).fill(0)]);
  store(stateRecord("setting", "mode", "safety"));
  await elect(true);
  expect(events).toEqual(["open", "join", "claim", "write", "write"]);
  expect(metrics()).toMatchObject({ active: 1, moves_running: 1, moves_planned: 1, throttle_bytes: 10 * 2 ** 20 });
  cluster.completeMoves();
  await time.advance(1000);
  cluster.fence(3);
  await time.advance(20_000);
  expect(metrics()).toMatchObject({
    'moves_total{outcome="done"}': 1,
    'moves_total{outcome="given_up"}': 1,
    copied_bytes_total: gigabyte,
    obstacles: 1,
  });
  expect(events.filter((event) => event === "claim")).toHaveLength(1);
});

test("each completed move counts as done", async () => {
  const { cluster, elect, metrics, time } = await setUp();
  await elect(true);
  cluster.completeMoves();
  await time.advance(1000);
  expect(metrics()).toMatchObject({ 'moves_total{outcome="done"}': 2, copied_bytes_total: 2 * gigabyte });
});

test.each(["another leads", "nobody leads", "its session ends", "it is closed"])(
  "an instance stops when %s, and its moves continue",
  async (event) => {
    const { cluster, elect, errors, metrics, started, time } = await setUp();
    const session = await elect(true);
    if (event === "its session ends") session.abort();
    else if (event === "it is closed") await (await started).close();
    else await elect(event === "another leads" ? false : null);
    cluster.requests.length = 0;
    await time.advance(20_000);
    expect([cluster.requests, errors, time.pendingCount, metrics().active]).toEqual([[], [], 0, 0]);
    expect(cluster.partition("t-0").reassignment).not.toBeNull();
  },
);

test("an instance that loses the election within a step stores nothing more and starts no move", async () => {
  const { cluster, elect, errors, events, logged } = await setUp();
  cluster.before.describeTopics = () => void elect(false);
  await elect(true);
  expect([events.includes("write"), cluster.count("alterReassignments"), errors]).toEqual([false, 0, []]);
  expect(logged).toHaveLength(1);
});

test("a closed instance releases everything, and does not lead again", async () => {
  const { elect, events, started } = await setUp();
  await (await started).close();
  await elect(true);
  expect(events.slice(2).sort()).toEqual(["close admin", "close table", "leave"]);
});

test("after a write or a claim with an unknown outcome, the topic is claimed before anything else", async () => {
  const { cluster, elect, events, failures, time } = await setUp({}, { write: kafkaError("REQUEST_TIMED_OUT") });
  await elect(true);
  failures.claim = kafkaError("REQUEST_TIMED_OUT");
  await time.advance(3999);
  expect([events.slice(2), cluster.count("alterReassignments")]).toEqual([["claim", "write", "claim"], 0]);
  await time.advance(1);
  expect([events.slice(5, 7), cluster.count("alterReassignments")]).toEqual([["claim", "write"], 1]);
});

test("a failing step is reported, logged once, and retried", async () => {
  const { cluster, elect, events, logged, started, time } = await setUp();
  const service = await started;
  const fail = (): void => {
    throw kafkaError("NOT_CONTROLLER");
  };
  cluster.before.listReassignments = fail;
  await elect(true);
  await time.advance(4000);
  expect([service.trouble!(), events.slice(2)]).toEqual(["NOT_CONTROLLER", ["claim"]]);
  expect(logged.filter((line) => line.includes("failed"))).toHaveLength(1);
  delete cluster.before.listReassignments;
  await time.advance(2000);
  expect(service.trouble!()).toBeNull();
  cluster.before.listReassignments = fail;
  await time.advance(2000);
  await elect(false);
  expect(service.trouble!()).toBeNull();
});

test.each(["join", "claim"])("a bug in the %s stops the service", async (event) => {
  const bug = new TypeError("bug");
  const { elect, errors } = await setUp({}, { [event]: bug });
  await elect(event === "claim");
  expect(errors).toEqual([bug]);
});

test("a start that fails leaves no connection", async () => {
  const { events, started } = await setUp({}, { open: kafkaError("TOPIC_AUTHORIZATION_FAILED") });
  await expect(started).rejects.toThrow("TOPIC_AUTHORIZATION_FAILED");
  expect(events).toEqual(["open", "close admin"]);
});
