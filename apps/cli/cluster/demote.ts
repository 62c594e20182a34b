// `blum cluster demote`: lets other replicas lead a broker's partitions, without moving data.

import type { Admin, ConfigChange } from "@blumfeld/client";
import { counted, sleep } from "@blumfeld/core/base";
import { demotionSetting } from "@blumfeld/core/model/settings";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { type ConnectionFlags, withAdmin } from "@blumfeld/terminal/connection/connection";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, report } from "@blumfeld/terminal/io";

export interface DemoteFlags extends ConnectionFlags {
  readonly cancel?: boolean;
}

/** The controller acts at the broker's next heartbeat. */
const waitMsMax = 20_000;
const checkMs = 200;

const partitionsThatHave = (count: number): string => counted(count, "partition that has", "partitions that have");

export async function demote(io: CliIo, brokerText: string, flags: DemoteFlags): Promise<void> {
  const brokerId = parseWhole("<broker>", brokerText, 0);
  await withAdmin(io, flags, async (admin) => {
    const ids = (await admin.describeCluster()).nodes.map(({ nodeId }) => nodeId);
    if (!ids.includes(brokerId))
      throw new CliFailure(`broker ${brokerId} is not running`, `name one of ${ids.sort((a, b) => a - b).join(", ")}`);
    const isDemoted = flags.cancel !== true;
    const name = demotionSetting;
    const change: ConfigChange = isDemoted ? { name, operation: "set", value: "true" } : { name, operation: "delete" };
    const [altered] = await admin.alterConfigs([{ type: "broker", name: String(brokerId), changes: [change] }]);
    if (altered!.error !== null) throw altered!.error;
    if (!isDemoted) {
      const text = `broker ${brokerId} may lead again; \`blum cluster elect\` gives its partitions back at once\n`;
      return report(io, flags, { brokerId, isDemoted }, () => text);
    }
    const { alone, movable } = await ledAfterWait(admin, brokerId);
    const rest = alone === 0 ? "nothing" : `only ${partitionsThatHave(alone)} no other replica in sync`;
    report(io, flags, { brokerId, isDemoted, stillLed: alone + movable }, () =>
      movable === 0 ? `broker ${brokerId} leads ${rest}\n` : "",
    );
    if (movable > 0)
      throw new CliFailure(
        `broker ${brokerId} still leads ${partitionsThatHave(movable)} another replica in sync`,
        "those replicas are sick or demoted too, or the active controller is Apache Kafka or an earlier release. " +
          `\`blum cluster demote ${brokerId} --cancel\` takes the demotion back`,
      );
  });
}

async function ledAfterWait(admin: Admin, brokerId: number): Promise<{ alone: number; movable: number }> {
  const deadlineMs = systemClock.monotonicMs() + waitMsMax;
  for (;;) {
    const led = { alone: 0, movable: 0 };
    for await (const page of admin.describeAllTopics())
      for (const { isr, leader } of page.flatMap(({ partitions }) => partitions))
        if (leader === brokerId) led[isr.length > 1 ? "movable" : "alone"]++;
    if (led.movable === 0 || systemClock.monotonicMs() > deadlineMs) return led;
    await sleep(systemTimers, checkMs);
  }
}
