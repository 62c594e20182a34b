// Measures how many megabytes per second `connect-mirror-maker` copies from one cluster to another, and the same for MirrorMaker 2 in Java.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { mirrorProperties, startMirrorMaker } from "../../compat/connect/mirror-makers.ts";
import { propertiesText, type WorkerKind } from "../../compat/connect/workers.ts";
import type { Figure } from "../measure.ts";
import { startSubject } from "../subject.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";
import { createFilledTopic, growthPerSecond } from "./filled-topic.ts";

const topic = "mirrored";
const valueBytes = 1000;
/** The heap that Kafka's own start script sets for MirrorMaker. */
const heap = ["-Xms256M", "-Xmx2G"];

export class MirrorMeasure implements ConnectMeasure {
  readonly title = "mirror";
  readonly figures: readonly Figure[] = [{ name: "mirror", unit: "MB/s", better: "higher", ratio: 1.5 }];
  readonly #options: ConnectMeasureOptions;
  readonly #count: number;
  #isFilled = false;

  constructor(options: ConnectMeasureOptions) {
    this.#options = options;
    this.#count = options.isQuick ? 50_000 : 500_000;
  }

  async run(kind: WorkerKind): Promise<number[]> {
    const { bootstrap, command, folder } = this.#options;
    if (!this.#isFilled) await createFilledTopic(bootstrap, topic, this.#count, valueBytes);
    this.#isFilled = true;
    // Each run copies to a new cluster, because a mirror continues where an earlier one has stopped.
    const target = await startSubject("blumfeld", { command });
    try {
      const file = join(folder, `mirror-${kind}.properties`);
      writeFileSync(file, propertiesText(mirrorProperties(bootstrap, target.broker.bootstrap, topic)));
      const mirror = await startMirrorMaker(kind, file, join(folder, `mirror-${kind}.log`), heap);
      try {
        await using admin = new Admin({ bootstrapServers: target.broker.bootstrap });
        const perSecond = await growthPerSecond(this.#count, () => endOffset(admin, `from.${topic}`));
        return [(perSecond * valueBytes) / 1e6];
      } finally {
        await mirror.kill();
      }
    } finally {
      await target.stop();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

async function endOffset(admin: Admin, name: string): Promise<number> {
  const names = (await admin.listTopics()).map((each) => each.name);
  if (!names.includes(name)) return 0;
  const [found] = await admin.listOffsets([{ topic: name, partition: 0, spec: "latest" }]);
  return Number(found?.offset ?? 0);
}
