// Apache Kafka's workers rebalance after each change of a connector, and refuse other changes meanwhile with 409.
import { ConnectCallError } from "@blumfeld/connect/client";
import { backoffMs, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";

const retriesMax = 8;

export async function despiteRebalances(change: () => Promise<unknown>): Promise<void> {
  for (let retries = 0; ; retries++)
    try {
      return void (await change());
    } catch (error) {
      if (!(error instanceof ConnectCallError && error.status === 409) || retries === retriesMax) throw error;
      await sleep(systemTimers, backoffMs(250, 8000, retries));
    }
}
