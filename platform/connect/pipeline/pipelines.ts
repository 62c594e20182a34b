// Creates the pipelines of a worker's connectors: the converters and transforms through which each record passes.
import type { Config } from "../api/connector.ts";
import type { PluginTable } from "../plugins/plugin-table.ts";
import type { Pipelines } from "./pipeline.ts";
import { createSinkPipeline } from "./sink-pipeline.ts";
import { createSourcePipeline } from "./source-pipeline.ts";

/** Returns the functions that create pipelines. `worker` is the worker's configuration: its converters are used for connectors that name none. */
export function createPipelines(worker: Config, plugins: PluginTable): Pipelines {
  return {
    source: (config, registryUser) => createSourcePipeline({ config, worker, plugins, registryUser }),
    sink: (config, connector, registryUser) => createSinkPipeline({ config, worker, plugins, registryUser }, connector),
  };
}
