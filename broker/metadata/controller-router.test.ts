// Tests requests to the active controller: they still reach it after another node has become the controller, they contain the client's name and version, and
// they time out.
import type { Clock, Timers } from "@blumfeld/core/base";
import {
  ApiKey,
  decodeRequestHead,
  type EnvelopeRequestInit,
  ErrorCode,
  encodeResponseFrame,
  type RequestInitOf,
  type ResponseOf,
  readPrincipal,
} from "@blumfeld/core/protocol";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { VirtualTime } from "@blumfeld/host/simulated";
import { describe, expect, test } from "vitest";
import type { ControllerChannel, ControllerOrigin } from "../base/interfaces.ts";
import { RequestError } from "../base/request-context.ts";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import { type PeerAddress, PeerFailure, type PeerRequestOptions, type Peers } from "../peers/index.ts";
import { ControllerRouter } from "./controller-router.ts";

type Answering = (to: PeerAddress, key: ApiKey, request: unknown, lane: string | undefined) => unknown;

const node = (id: number): PeerAddress => ({ id, host: "127.0.0.1", port: 9000 + id });

function routerOf(
  answering: Answering,
  options: {
    leader: () => PeerAddress | null;
    local?: { isActive: boolean; channel: ControllerChannel };
    time?: Clock & Timers;
  },
): ControllerRouter {
  const peers: Peers = {
    request: async <Key extends ApiKey>(
      to: PeerAddress,
      key: Key,
      request: RequestInitOf<Key>,
      { lane }: PeerRequestOptions,
    ) => (await answering(to, key, request, lane)) as ResponseOf<Key>,
    forget: () => {},
    close: () => Promise.resolve(),
  };
  const { leader, local, time } = options;
  return new ControllerRouter({
    peers,
    nodeId: 1,
    clock: time ?? systemClock,
    timers: time ?? systemTimers,
    leaderAddress: leader,
    local: local === undefined ? null : { controller: local, channel: local.channel },
  });
}

const origin: ControllerOrigin = {
  principal: { principalType: "User", name: "alice" },
  clientAddress: "10.0.0.9",
  listenerName: "PLAINTEXT",
  clientId: "app",
  timeoutMs: 5_000,
};
const registration = { brokerId: 1, brokerEpoch: 7n };
const allocate = (router: ControllerRouter, timeoutMs = 5_000) =>
  router.request(ApiKey.AllocateProducerIds, registration, ownOrigin(timeoutMs));
const codeOf = (promise: Promise<unknown>): Promise<number> =>
  promise.then(
    () => -1,
    (error: unknown) => (error instanceof RequestError ? error.errorCode : -2),
  );

describe("the way to the active controller", () => {
  test("follows it: from one that does not lead any more, over one that is gone, to the one that answers", async () => {
    const asked: number[] = [];
    let leader = 2;
    const router = routerOf(
      (to) => {
        asked.push(to.id);
        leader = to.id + 1;
        if (to.id === 2) return { errorCode: ErrorCode.NOT_CONTROLLER };
        if (to.id === 3) throw new PeerFailure("unreachable", to, "ECONNREFUSED");
        return { errorCode: ErrorCode.NONE, producerIdStart: 1000n, producerIdLen: 1000 };
      },
      { leader: () => node(leader) },
    );
    expect(await allocate(router)).toMatchObject({ producerIdStart: 1000n });
    expect(asked).toEqual([2, 3, 4]);
  });

  test("is taken with the node's own login when the node creates a topic for itself", async () => {
    const asked: ApiKey[] = [];
    const router = routerOf((_to, key) => ({ topics: [], count: asked.push(key) }), { leader: () => node(2) });
    await router.request(ApiKey.CreateTopics, { topics: [], timeoutMs: 0, validateOnly: false }, ownOrigin(5_000));
    expect(asked).toEqual([ApiKey.CreateTopics]);
  });

  test("stays open for heartbeats and in-sync replicas while a client's request waits for its answer", async () => {
    // A lane is a connection for one kind of request. A connection answers in order, so each answer here waits for the previous one of the same lane.
    const lastAnswers = new Map<string | undefined, Promise<unknown>>();
    const router = routerOf(
      (_to, key, _request, lane) => {
        const before = lastAnswers.get(lane) ?? Promise.resolve();
        const answer = before.then(() =>
          key === ApiKey.Envelope ? new Promise(() => {}) : { errorCode: ErrorCode.NONE, topics: [] },
        );
        lastAnswers.set(lane, answer);
        return answer;
      },
      { leader: () => node(2) },
    );
    void router.request(ApiKey.ElectLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 5_000 }, origin);
    const beat = { ...registration, currentMetadataOffset: 1n, wantFence: false, wantShutDown: false };
    const own = ownOrigin(5_000);
    const heartbeat = {
      ...beat,
      offlineLogDirs: [],
      cordonedLogDirs: [],
      leaderlessLogs: null,
      sickLogDirs: [],
      unreachableBrokers: [],
      damagedReplicas: [],
    };
    expect(await router.request(ApiKey.BrokerHeartbeat, heartbeat, own)).toMatchObject({ errorCode: 0 });
    const request = { ...registration, topics: [] };
    expect(await router.request(ApiKey.AlterPartition, request, own)).toMatchObject({ errorCode: 0 });
  });

  test("is a call where this node is active, and the wire as soon as it is not", async () => {
    const asked: string[] = [];
    const local = {
      isActive: true,
      channel: {
        request: () => {
          asked.push("here");
          // Simulates that this node stops leading the quorum before the records are committed.
          local.isActive = false;
          return Promise.reject(new RequestError(ErrorCode.NOT_CONTROLLER, "lost"));
        },
      },
    };
    const router = routerOf(
      (to) => {
        asked.push(`node ${to.id}`);
        return { errorCode: ErrorCode.NONE, producerIdStart: 0n, producerIdLen: 1000 };
      },
      { leader: () => node(2), local },
    );
    await allocate(router);
    expect(asked).toEqual(["here", "node 2"]);
  });

  test("is given up in time where nobody leads, and at once when the node closes", async () => {
    const time = new VirtualTime();
    const router = routerOf(() => ({}), { leader: () => null, time });
    const startMs = time.monotonicMs();
    expect(await time.until(codeOf(allocate(router, 1)))).toBe(ErrorCode.REQUEST_TIMED_OUT);
    expect(time.monotonicMs() - startMs).toBeLessThan(3_000);
    // The clock stands still from here on.
    const waiting = codeOf(allocate(router, 60_000));
    router.close();
    expect(await waiting).toBe(ErrorCode.REQUEST_TIMED_OUT);
  });

  test("leads through an envelope for clients: their principal, address, name and version", async () => {
    let seen: unknown = null;
    const router = routerOf(
      (_to, key, request) => {
        expect(key).toBe(ApiKey.Envelope);
        const { clientHostAddress, requestData, requestPrincipal } = request as EnvelopeRequestInit & {
          requestData: Buffer;
          requestPrincipal: Buffer;
        };
        const head = decodeRequestHead(requestData);
        if ("unsupported" in head) throw new Error("unreadable");
        const { name, type } = readPrincipal(requestPrincipal);
        seen = { api: head.api.name, version: head.version, clientId: head.clientId, who: `${type}:${name}` };
        expect([...clientHostAddress]).toEqual([10, 0, 0, 9]);
        const answer = { responses: [{ name: "orders", errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED }] };
        const frame = Buffer.concat(encodeResponseFrame(ApiKey.DeleteTopics, head.version, 0, answer));
        return { errorCode: ErrorCode.NONE, responseData: frame.subarray(4) };
      },
      { leader: () => node(2) },
    );
    const request = { topics: [], topicNames: ["orders"], timeoutMs: 1_000 };
    const asClient = { ...origin, apiKey: ApiKey.DeleteTopics, apiVersion: 3 };
    const answer = await router.request(ApiKey.DeleteTopics, request, asClient);
    expect(seen).toEqual({ api: "DeleteTopics", version: 3, clientId: "app", who: "User:alice" });
    expect(answer.responses).toMatchObject([{ name: "orders", errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED }]);
  });

  test("tells what cannot be fixed by another try", async () => {
    const refusing = routerOf(() => ({ errorCode: ErrorCode.PRINCIPAL_DESERIALIZATION_FAILURE, responseData: null }), {
      leader: () => node(2),
    });
    const request = { topics: [], topicNames: [], timeoutMs: 1_000 };
    expect(await codeOf(refusing.request(ApiKey.DeleteTopics, request, origin))).toBe(ErrorCode.UNKNOWN_SERVER_ERROR);
    const old = routerOf(
      (to) => {
        throw new PeerFailure("unsupported-version", to, "no common version");
      },
      { leader: () => node(2) },
    );
    expect(await codeOf(allocate(old))).toBe(ErrorCode.UNSUPPORTED_VERSION);
  });
});
