// One instance of the registry. It answers reads from its own state. While it leads, it handles writes one after the other; otherwise it forwards them to the
// leader.
import { KafkaError } from "@blumfeld/client";
import type { Clock, Timers } from "@blumfeld/core/base";
import { type HttpRequest, type ServiceContext, answer as sent } from "@blumfeld/service";
import { type Decision, type Registry, writtenRecords } from "../decisions/registry.ts";
import { RegistryError, refusals } from "../refusals.ts";
import { Call, PlainText, type Route, type ServiceFacts } from "../routes/index.ts";
import { normalContext } from "../state/subject.ts";
import type { RegistryAccess } from "./access.ts";
import { forward, forwardHeader } from "./forwarding.ts";
import type { Leadership } from "./leadership.ts";
import type { RecordStore } from "./record-store.ts";
import { inSlices, type SlicePorts } from "./slices.ts";

export interface RegistryNodeParts {
  readonly registry: Registry;
  readonly service: ServiceFacts;
  readonly schemas: RecordStore;
  /** The store of the encryption keys. It is opened at the first call, because few registries have such keys. */
  readonly keys: () => Promise<RecordStore>;
  readonly leadership: Leadership;
  readonly access: RegistryAccess;
  readonly peerFetch: ServiceContext["peerFetch"];
  /** The names of further headers that go to the leader with a request, in lower case. */
  readonly forwardedHeaders: readonly string[];
  readonly ports: { readonly clock: Clock; readonly timers: Timers };
  readonly writeMsMax: number;
}

/**
 * The error codes of the client and of the cluster for a record that is too large. A schema within the registry's own limit may still need such a record,
 * because the record contains the schema as a JSON string, in which quotes are escaped.
 */
const tooLargeCodes: ReadonlySet<string> = new Set(["CLIENT_RECORD_TOO_LARGE", "MESSAGE_TOO_LARGE"]);

export class RegistryNode {
  readonly #parts: RegistryNodeParts;
  /** Resolves when the previous write has ended. Each write must see what the one before has changed. */
  #writes: Promise<unknown> = Promise.resolve();

  constructor(parts: RegistryNodeParts) {
    this.#parts = parts;
  }

  async answer(route: Route, request: HttpRequest): Promise<unknown> {
    const { access, leadership, peerFetch, ports, registry, service, writeMsMax } = this.#parts;
    const { body, params, query, user } = request;
    const { context: given }: { readonly context?: string } = params;
    const context = given === undefined ? null : normalContext(given);
    const call = new Call({ registry, service, nowMs: ports.clock.wallMs(), params, query, body, context });
    // Open the store before the access check. For requests about encryption keys, the check needs to know the keys, because who may read a key depends on the
    // subjects that use it.
    const store = await this.#storeOf(route);
    await access.check(user, route, call);
    if (!route.isWrite) {
      const { answer } = await inSlices(route.handle(call), ports);
      return bodyOf(await access.visible(user, route, answer));
    }
    const known = leadership.leader?.isSelf === true ? null : await knownAnswer(route, call, ports);
    if (known !== null) return bodyOf(known.answer);
    let leader = await leadership.current();
    while (leader !== null) {
      if (leader.isSelf) return bodyOf(await this.#write(route, call, leader.signal));
      if (request.headers[forwardHeader] !== undefined) break;
      const search = query.toString();
      const target = search === "" ? request.path : `${request.path}?${search}`;
      const answer = await forward(peerFetch, leader.url, target, request, this.#parts.forwardedHeaders);
      if (answer === null) {
        leader = await leadership.current(leader);
        continue;
      }
      // Wait until this instance has read the new records, because the client may ask it for what it has just written.
      await store.readToEnd(AbortSignal.timeout(writeMsMax));
      return answer;
    }
    throw refusals.noLeader();
  }

  #storeOf({ isAboutKeys }: Route): RecordStore | Promise<RecordStore> {
    return isAboutKeys === true ? this.#parts.keys() : this.#parts.schemas;
  }

  #write(route: Route, call: Call, leading: AbortSignal): Promise<unknown> {
    const { ports, registry, writeMsMax } = this.#parts;
    const written = this.#writes.then(async () => {
      const bounded = (): AbortSignal => AbortSignal.any([leading, AbortSignal.timeout(writeMsMax)]);
      let signal = bounded();
      try {
        const store = await this.#storeOf(route);
        if (route.isAboutKeys === true) await store.leadFor(leading);
        await store.settle(signal);
        const { answer, records } = await inSlices(route.handle(call), ports);
        signal = bounded();
        if (records.length > 0) await store.write(writtenRecords(registry, records), signal);
        return answer;
      } catch (error) {
        if (error instanceof RegistryError) throw error;
        if (leading.aborted) throw refusals.noLeader();
        if (signal.aborted) throw refusals.timedOut();
        if (error instanceof KafkaError && tooLargeCodes.has(error.code)) throw refusals.recordTooLarge(error.message);
        throw refusals.storeFailed(error instanceof Error ? error.message : String(error));
      }
    });
    this.#writes = written.catch(() => {});
    return written;
  }
}

/**
 * Tries to answer a write without the leader. That is possible if the write changes nothing, for example if the schema is registered already. Otherwise returns
 * null.
 */
async function knownAnswer(route: Route, call: Call, ports: SlicePorts): Promise<Decision<unknown> | null> {
  try {
    const decision = await inSlices(route.handle(call), ports);
    return decision.records.length === 0 ? decision : null;
  } catch (error) {
    // By what this instance knows, the request must be refused. But the leader may have newer records, so the request is forwarded and the leader decides.
    if (error instanceof RegistryError) return null;
    throw error;
  }
}

export const registryMediaType = "application/vnd.schemaregistry.v1+json";

function bodyOf(answer: unknown): unknown {
  if (answer === null) return undefined;
  if (answer instanceof PlainText) return sent({ headers: { "content-type": registryMediaType }, body: answer.text });
  return answer;
}
