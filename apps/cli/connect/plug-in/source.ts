// The files that `blum connector new` writes for a source. The new source produces successive numbers, and after a restart continues after the last number that
// is in Kafka.
import type { PlugInTemplate } from "./template.ts";

export const sourceFiles: PlugInTemplate = (name, constant) => ({
  source: `import { setTimeout } from "node:timers/promises";
import { atLeast, defineSource, high, int, pluginSetting, required, schemaOf, string } from "@blumfeld/connect";

export const ${constant} = defineSource({
  kind: "source",
  name: "${name}",
  version: "0.1.0",
  settings: {
    topic: pluginSetting(string(required, high), "The topic for the numbers."),
    "interval.ms": pluginSetting(int(1000, high, atLeast(1)), "The time between two numbers."),
  },
  // Each object in this list starts a task, with further settings for it.
  start: () => ({ taskConfigs: () => [{}] }),
  async startTask({ offsets, settings, signal }) {
    const sourcePartition = { name: "numbers" };
    // The worker has stored how far the last task came.
    const [stored] = await offsets([sourcePartition]);
    let next = Number(stored?.next ?? 1);
    return {
      async poll() {
        // \`signal\` ends the wait when the task has to stop.
        await setTimeout(settings.get("interval.ms"), null, { signal }).catch(() => null);
        if (signal.aborted) return [];
        const value = next++;
        return [
          {
            topic: settings.get("topic"),
            partition: null,
            timestamp: null,
            keySchema: null,
            key: null,
            valueSchema: schemaOf("int32"),
            value,
            headers: [],
            sourcePartition,
            sourceOffset: { next },
          },
        ];
      },
      // The time up to which \`poll\` has returned everything. Without it, the connector is never shown as current.
      // If you read another system, return the time just before the last request that has reached the end of its data.
      completeUpToMs: () => Date.now(),
      pollIntervalMs: settings.get("interval.ms"),
    };
  },
});

export const plugins = [${constant}];
`,
  test: `import assert from "node:assert/strict";
import { test } from "node:test";
import { runSource } from "@blumfeld/connect";
import { ${constant} } from "./index.js";

test("resumes after the last number that was stored", async () => {
  const config = { topic: "numbers", "interval.ms": "1" };
  const first = await runSource(${constant}, config, { recordsMax: 2 });
  const second = await runSource(${constant}, config, { recordsMax: 2, offsets: first.offsets });
  const values = [...first.records, ...second.records].map(({ value }) => value);
  assert.deepEqual(values, [1, 2, 3, 4]);
});
`,
  configuration: `name=numbers
connector.class=${name}
topic=numbers`,
});
