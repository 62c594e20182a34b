// Generates docs/reference/configuration.md from the declarations of the settings.
import {
  actedOn,
  brokerDefinitions,
  type Definition,
  type Definitions,
  groupDefinitions,
  isSensitive,
  topicDefinitions,
  topicSynonyms,
  updateModeOf,
} from "@blumfeld/core/model/settings";

const opening = `# Settings

To set one of these settings when you start a node, use \`server.properties\` or \`blum start --set name=value\`. To change a
topic's setting, or a dynamic setting of running brokers, use \`blum config\`.

The names, types, defaults and bounds are those of Apache Kafka 4.4, so your \`server.properties\` works unchanged. The last
column says whether the setting has an effect in Blumfeld:

- **yes**: Blumfeld acts on it.
- **not applicable**: it controls something that Blumfeld does not have and does not need.
- **not yet**: it is accepted, validated, shown and stored, but has no effect.

If you start a node without a file, it is both broker and controller, listens on 127.0.0.1:9092, and gives its internal
topics one replica. \`npm run codegen\` generates this page from the declarations in \`core/model/settings\`.
`;

export function escaped(text: string): string {
  return text.replaceAll("|", "\\|").replaceAll("<", "&lt;");
}

export function defaultText(definition: Definition): string {
  if (definition.required) return "*required*";
  if (definition.defaultText === null) return "*none*";
  return definition.defaultText === "" ? "*empty*" : `\`${escaped(definition.defaultText)}\``;
}

function actedOnText(name: string): string {
  const acted = actedOn(name);
  if (acted.kind === "yes") return "yes";
  return `${acted.kind === "not-applicable" ? "not applicable" : "not yet"}: ${acted.why}`;
}

function table(
  definitions: Definitions,
  middleTitle: string,
  middle: (name: string) => string,
  actingName: (name: string) => string,
): string {
  const lines = [
    `| setting | type | default | may be | ${middleTitle} | acted on |`,
    "| --- | --- | --- | --- | --- | --- |",
  ];
  for (const [name, definition] of Object.entries(definitions).sort(([left], [right]) => (left < right ? -1 : 1))) {
    if (definition.internal && definition.isBlumfeldOnly !== true) continue;
    const type = `${definition.type.toLowerCase()}${isSensitive(definition) ? " (secret)" : ""}`;
    const mayBe = escaped(definition.valid?.meaning ?? "");
    lines.push(
      `| \`${name}\` | ${type} | ${defaultText(definition)} | ${mayBe} | ${middle(name)} | ${actedOnText(actingName(name))} |`,
    );
  }
  return lines.join("\n");
}

export function configurationDocument(): string {
  const synonyms = (name: string): string =>
    (topicSynonyms[name] ?? []).map((synonym) => `\`${synonym.name}\``).join(", ");
  const same = (name: string): string => name;
  return `${opening}
## Of nodes

You can change the settings that are marked *cluster-wide* or *per-broker* while a node runs. The others need a restart.

${table(brokerDefinitions, "changes", updateModeOf, same)}

### Where clients are sent

\`advertised.listeners\` tells clients where each node is. The host \`auto\` stands for whatever address a client dialled:

\`\`\`properties
listeners=INTERNAL://0.0.0.0:9092,EXTERNAL://0.0.0.0:9094
advertised.listeners=INTERNAL://node-1.example:9092,EXTERNAL://auto:9094
\`\`\`

One listener can then serve clients that reach the node by different addresses, such as the loopback, a network and a
tunnel. \`auto\` is replaced as follows:

- Other nodes get the address in \`listeners\` if that is a specific address, and otherwise the machine's name.
- For all nodes on the machine that a client has dialled, the client gets the address that it dialled.
- In the container image, the clients of a published port get [\`127.0.0.1\`](../run/deployment/docker.md#where-clients-are-sent).
- For nodes on other machines, the client gets the addresses that those nodes have registered, because the node cannot
  know how the client would reach them.

The port is advertised as you write it, except that 0 stands for the port to which the listener is bound.

### Bounds of one listener

\`listener.name.NAME.max.connections\` and \`listener.name.NAME.max.connection.creation.rate\` limit one listener, in addition to
the limits of the whole node. If a node has several listeners, connections to the others never use up the connections
that are allowed on the listener between brokers.

## Of topics

If a topic does not have one of these settings, the brokers' setting in the same row applies.

${table(topicDefinitions, "brokers' setting", synonyms, same)}

## Of groups

If a group does not have one of these settings, the brokers' setting applies, which has \`group.\` before the name.

${table(
  groupDefinitions,
  "brokers' setting",
  (name) => (Object.hasOwn(brokerDefinitions, `group.${name}`) ? `\`group.${name}\`` : ""),
  (name) => (Object.hasOwn(brokerDefinitions, `group.${name}`) ? `group.${name}` : name),
)}
`;
}
