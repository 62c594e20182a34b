// Tests a broker's lifecycle with a scripted controller: what the broker sends, in which order, and when it stops.
import { seededRandom, type Uuid } from "@blumfeld/core/base";
import { supportedFeatures } from "@blumfeld/core/controller";
import { ApiKey, type BrokerHeartbeatRequest, ErrorCode } from "@blumfeld/core/protocol";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { VirtualTime } from "@blumfeld/host/simulated";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { RequestError } from "../base/request-context.ts";
import { silentLogger } from "../test-support/broker-fixture.ts";
import { BrokerLifecycle, type BrokerLifecycleOptions } from "./broker-lifecycle.ts";

const directory = "AAAAAAAAQACAAAAAAAAABA" as Uuid;
const entry = {
  endpoints: [{ name: "PLAINTEXT", host: "one", port: 9092, securityProtocol: 0 }],
  previousBrokerEpoch: 41,
};

let lifecycle: BrokerLifecycle;
let asked: string[];
let isUnfenced: boolean;
let offline: Uuid[];
let failures: string[];
afterEach(() => lifecycle.close());

/**
 * What the controller answers. `registrations`: the error codes for the first registrations; later ones succeed. `onHeartbeat`: returns fields of the response
 * to a heartbeat.
 */
interface Script {
  readonly registrations?: readonly number[];
  readonly onHeartbeat?: (request: BrokerHeartbeatRequest, count: number) => object;
}

function begin({ onHeartbeat, registrations = [] }: Script, options: Partial<BrokerLifecycleOptions> = {}): void {
  asked = [];
  isUnfenced = false;
  offline = [];
  failures = [];
  let registrationCount = 0;
  let heartbeatCount = 0;
  lifecycle = new BrokerLifecycle({
    nodeId: 1,
    clusterId: "cluster",
    incarnationId: "AAAAAAAAQACAAAAAAAAAAw" as Uuid,
    rack: "a",
    directoryIds: [directory],
    features: supportedFeatures(false),
    heartbeatMs: 20,
    sessionMs: 2_000,
    leaseMs: 200,
    registrationMs: 2_000,
    clock: systemClock,
    timers: systemTimers,
    random: seededRandom(1),
    logger: silentLogger,
    directoryFailureMsMax: 60_000,
    onFailure: (error: Error) => failures.push(error.message),
    metadataOffset: () => 100,
    isUnfenced: () => isUnfenced,
    offlineDirectories: () => offline,
    leaderlessLogs: () => [],
    health: () => ({ sickDirectories: [], unreachableBrokers: [] }),
    cordonedDirectories: () => [],
    channel: {
      request: (key, request) => {
        if (key === ApiKey.BrokerRegistration) {
          const { previousBrokerEpoch } = request as { previousBrokerEpoch: bigint };
          asked.push(`register after ${previousBrokerEpoch}`);
          const errorCode = registrations[registrationCount++] ?? ErrorCode.NONE;
          return Promise.resolve({ errorCode, brokerEpoch: 50n }) as never;
        }
        const heartbeat = request as unknown as BrokerHeartbeatRequest;
        const targetState = heartbeat.wantShutDown ? "out" : heartbeat.wantFence ? "fence" : "in";
        asked.push(`${targetState} ${heartbeat.brokerEpoch} offline ${heartbeat.offlineLogDirs.length}`);
        const answer = onHeartbeat?.(heartbeat, ++heartbeatCount) ?? { isFenced: heartbeat.wantFence };
        return Promise.resolve({ errorCode: ErrorCode.NONE, ...answer }) as never;
      },
    },
    ...options,
  });
}

const until = async (isSo: () => boolean): Promise<void> => {
  await expect.poll(isSo, { interval: 5 }).toBe(true);
};

test("registers again while its earlier life is thought alive, is fenced, enters, leaves when it may", async () => {
  const { DUPLICATE_BROKER_REGISTRATION, NONE } = ErrorCode;
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true, advanceTimeDelta: 5 });
  onTestFinished(() => void vi.useRealTimers());
  begin({
    registrations: [DUPLICATE_BROKER_REGISTRATION, NONE],
    onHeartbeat: ({ wantFence, wantShutDown }, count) => ({
      isFenced: wantFence || count < 4,
      shouldShutDown: wantShutDown && count >= 8,
    }),
  });
  expect(await lifecycle.register(entry)).toBe(50);
  expect(asked.slice(0, 2)).toEqual(["register after 41", "register after 41"]);
  let hasEntered = false;
  const entering = lifecycle.unfence().then(() => {
    hasEntered = true;
  });
  // The controller's response alone does not make the broker active, although it says that the broker is not fenced: the broker's own metadata must say so too.
  await until(() => asked.length > 6);
  expect(hasEntered).toBe(false);
  isUnfenced = true;
  lifecycle.onMetadata();
  await entering;
  expect(await lifecycle.leave()).toBe(true);
  const count = asked.length;
  expect(asked.at(-1)).toBe("out 50 offline 0");
  await vi.advanceTimersByTimeAsync(10_000);
  expect(asked).toHaveLength(count);
});

test("tells of a failed directory at once", async () => {
  begin({}, { heartbeatMs: 60_000 });
  await lifecycle.register(entry);
  await until(() => asked.length === 2);
  offline = [directory];
  lifecycle.onDirectoryFailure(directory);
  await until(() => asked.at(-1) === "fence 50 offline 1");
});

test("ends where no controller hears of a failed directory in time, and not where one has heard", async () => {
  let isHeard = false;
  const onHeartbeat = () => (isHeard ? { isFenced: false } : { errorCode: ErrorCode.STALE_BROKER_EPOCH });
  begin({ onHeartbeat }, { directoryFailureMsMax: 150 });
  await lifecycle.register(entry);
  offline = [directory];
  lifecycle.onDirectoryFailure(directory);
  await until(() => failures.length > 0);
  expect(failures).toEqual([expect.stringMatching(/within log\.dir\.failure\.timeout\.ms=150 .*failed/)]);
  lifecycle.close();

  isHeard = true;
  const timers: { cancel: ReturnType<typeof vi.fn>; delayMs: number }[] = [];
  const after = (delayMs: number, work: () => void) => {
    const timer = systemTimers.after(delayMs, work);
    const cancel = vi.fn(() => timer.cancel());
    timers.push({ cancel, delayMs });
    return { ...timer, cancel };
  };
  begin({ onHeartbeat }, { directoryFailureMsMax: 70_000, timers: { ...systemTimers, after } });
  await lifecycle.register(entry);
  offline = [directory];
  lifecycle.onDirectoryFailure(directory);
  await until(() => timers.find(({ delayMs }) => delayMs === 70_000)!.cancel.mock.calls.length > 0);
  expect(failures).toEqual([]);
});

test("goes on when heartbeats are refused, and enters later", async () => {
  begin({
    onHeartbeat: (_request, count) =>
      count < 3 ? { errorCode: ErrorCode.STALE_BROKER_EPOCH } : { isFenced: false, isCaughtUp: true },
  });
  await lifecycle.register(entry);
  isUnfenced = true;
  await lifecycle.unfence();
  expect(asked.length).toBeGreaterThanOrEqual(4);
});

test("knows when no controller may count on it any more", async () => {
  let isHeard = true;
  begin({ onHeartbeat: () => (isHeard ? { isFenced: false } : { errorCode: ErrorCode.STALE_BROKER_EPOCH }) });
  expect(lifecycle.mayBeReplaced).toBe(true);
  await lifecycle.register(entry);
  await until(() => !lifecycle.mayBeReplaced);
  isHeard = false;
  await until(() => lifecycle.mayBeReplaced);
});

test("is told what to do where no later try can help", async () => {
  const refusal = async (errorCode: number): Promise<string> => {
    begin({ registrations: [errorCode] });
    return lifecycle.register(entry).then(
      () => "registered",
      (error: unknown) => (error instanceof RequestError ? error.message : String(error)),
    );
  };
  expect(await refusal(ErrorCode.INCONSISTENT_CLUSTER_ID)).toMatch(/do not belong to cluster .*bootstrap\.servers/);
  expect(await refusal(ErrorCode.INVALID_REGISTRATION)).toMatch(/needs a directory\.id of its own in meta\.properties/);
  expect(await refusal(ErrorCode.UNSUPPORTED_VERSION)).toMatch(/newer release/);
  expect(asked).toHaveLength(1);
});

test("names the other broker where the id stays taken", async () => {
  begin({ registrations: Array(100).fill(ErrorCode.DUPLICATE_BROKER_REGISTRATION) }, { registrationMs: 150 });
  await expect(lifecycle.register(entry)).rejects.toThrow(/node\.id=1\. Stop it/);
});

test("with stale metadata it may be replaced, although its heartbeats are accepted", async () => {
  let metadataOffset = 100;
  const time = new VirtualTime();
  const onHeartbeat = () => ({ isFenced: false, committedOffset: 101n });
  begin({ onHeartbeat }, { clock: time, timers: time, metadataOffset: () => metadataOffset });
  await lifecycle.register(entry);
  void lifecycle.unfence();
  const stateAfter = async (ms: number) => {
    await time.advance(ms);
    return [lifecycle.hasStaleMetadata, lifecycle.mayBeReplaced, lifecycle.isWithoutController];
  };
  expect(await stateAfter(1_900)).toEqual([false, false, false]);
  expect(await stateAfter(200)).toEqual([true, true, false]);
  metadataOffset = 101;
  expect(await stateAfter(40)).toEqual([false, false, false]);
});
