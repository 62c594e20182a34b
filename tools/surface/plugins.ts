// Lists Kafka Connect's built-in connectors, transforms, predicates and converters, with every name that selects them
// and every option.

import { builtInPlugins } from "@blumfeld/connect/plugins/index.ts";
import {
  sinkConnectorSettings,
  sourceConnectorSettings,
  topicCreationSettings,
} from "@blumfeld/connect/settings/connector-settings.ts";
import { connectors } from "@blumfeld/connectors";
import { definitionLines } from "./definitions.ts";

export function pluginLines(): string[] {
  const common = {
    source: { ...sourceConnectorSettings, ...topicCreationSettings("default") },
    sink: sinkConnectorSettings,
  };
  return [
    ...Object.entries(common).flatMap(([kind, settings]) =>
      definitionLines(settings).map((line) => `plugin ${kind} * option ${line}`),
    ),
    ...[...connectors, ...builtInPlugins].flatMap(({ kind, name, otherNames = [], settings }) => [
      ...[name, ...otherNames].map((each) => `plugin ${kind} ${name} class ${each}`),
      ...definitionLines(settings).map((line) => `plugin ${kind} ${name} option ${line}`),
    ]),
  ];
}
