// Gives the present time to a sink's records whose topic would refuse their own as too far ahead. The job would
// otherwise fail at the same row until that time has come.
import { Admin, type Bytes, originalTimestampHeader, type ProducerRecord } from "@blumfeld/client";
import { OneAtATime } from "@blumfeld/core/base";
import { replacedTimesNotice, TimestampLimits, topicAheadMsMax } from "@blumfeld/core/model";
import type { ConnectorHost } from "../connector.ts";
import { adminOptionsOf } from "./cluster-login.ts";

export class RecordTimes {
  readonly #limits: TimestampLimits;
  readonly #turns = new OneAtATime();
  #waitingCount = 0;

  constructor(properties: ReadonlyMap<string, string>, host: Pick<ConnectorHost, "login" | "notices" | "now">) {
    this.#limits = new TimestampLimits({
      async aheadMsMaxOf(topic) {
        await using admin = new Admin(adminOptionsOf(properties, host.login));
        return await topicAheadMsMax(admin, topic);
      },
      wallMs: () => host.now(),
      warn: (message) => host.notices?.raise(replacedTimesNotice(message)),
    });
  }

  /** Calls `send` with the records, in the order of the calls. */
  async send<Result>(
    records: readonly ProducerRecord[],
    send: (accepted: readonly ProducerRecord[]) => Promise<Result>,
  ): Promise<Result> {
    if (this.#waitingCount === 0 && !this.#limits.isAnyAhead(records)) return send(records);
    this.#waitingCount++;
    // The turn ends when the producer has the records, and does not wait for the brokers.
    const given = this.#turns.run(async () => {
      const accepted: ProducerRecord[] = [];
      for (const record of records) accepted.push(await this.#accepted(record));
      return { sent: send(accepted) };
    });
    return (await given.finally(() => this.#waitingCount--)).sent;
  }

  async #accepted(record: ProducerRecord): Promise<ProducerRecord> {
    if (record.timestamp === undefined) return record;
    const timestamp = await this.#limits.accepted(record.topic, record.timestamp);
    if (timestamp === record.timestamp) return record;
    const headers = (record.headers ?? []) as readonly (readonly [string, Bytes])[];
    return { ...record, timestamp, headers: [...headers, [originalTimestampHeader, String(record.timestamp)]] };
  }
}
