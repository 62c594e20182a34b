// Creates the internal topics of streams applications (repartition and changelog topics), with the rights of the member that needs them. Does not request a
// topic again while an earlier request for it is in flight. If a topic cannot be created, the reason is kept for a while, so that the next heartbeats report it
// to the members.
import type { InternalTopic } from "@blumfeld/core/coordinator";
import { ApiKey, ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { auditedChannel } from "../audit/audited-channel.ts";
import type { ControllerOrigin } from "../base/interfaces.ts";
import type { BrokerParts } from "../parts.ts";

/** How many failures to create a topic are kept; beyond that the oldest is dropped. */
const topicFailureCountMax = 1000;

interface Failure {
  readonly reason: string;
  readonly untilMs: number;
}

export class StreamsTopicCreator {
  private readonly parts: Pick<BrokerParts, "authorizer" | "controllerChannel" | "clock" | "logger">;
  private readonly underWay = new Set<string>();
  private readonly failures = new Map<string, Failure>();

  constructor(parts: Pick<BrokerParts, "authorizer" | "controllerChannel" | "clock" | "logger">) {
    this.parts = parts;
  }

  /** Asks the controller to create the topics. If that fails, the responses to the members' heartbeats report the reason for the next `keepMs` milliseconds. */
  create(topics: readonly InternalTopic[], origin: ControllerOrigin, keepMs: number): void {
    const wanted = topics.filter(({ name }) => !this.underWay.has(name));
    if (wanted.length === 0) return;
    for (const { name } of wanted) this.underWay.add(name);
    void this.request(wanted, origin, keepMs);
  }

  /** Why some of these topics recently could not be created: `topic (reason)` for each. */
  failuresOf(topics: readonly InternalTopic[]): string[] {
    const nowMs = this.parts.clock.monotonicMs();
    return topics.flatMap(({ name }) => {
      const failure = this.failures.get(name);
      return failure === undefined || failure.untilMs < nowMs ? [] : [`${name} (${failure.reason})`];
    });
  }

  private async request(topics: readonly InternalTopic[], origin: ControllerOrigin, keepMs: number): Promise<void> {
    const { clock, logger } = this.parts;
    const untilMs = (): number => clock.monotonicMs() + keepMs;
    try {
      const answer = await auditedChannel(this.parts).request(
        ApiKey.CreateTopics,
        {
          topics: topics.map((topic) => ({
            ...topic,
            assignments: [],
            configs: topic.configs.map((one) => ({ ...one })),
          })),
          timeoutMs: origin.timeoutMs,
          validateOnly: false,
        },
        origin,
      );
      for (const { name, errorCode, errorMessage } of answer.topics) {
        this.failures.delete(name);
        if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
        this.fail(name, { reason: errorMessage ?? errorOf(errorCode).message, untilMs: untilMs() });
      }
    } catch (error) {
      logger.warn({ err: error }, "internal topics of a streams application could not be created");
      const reason = error instanceof Error ? error.message : String(error);
      for (const { name } of topics) this.fail(name, { reason, untilMs: untilMs() });
    } finally {
      for (const { name } of topics) this.underWay.delete(name);
    }
  }

  private fail(name: string, failure: Failure): void {
    this.failures.set(name, failure);
    if (this.failures.size <= topicFailureCountMax) return;
    const [oldest] = this.failures.keys();
    if (oldest !== undefined) this.failures.delete(oldest);
  }
}
