// `kafka-streams-groups --describe --topology`: a group's topology, in the layout of Kafka Streams' `describe()`.
import type { Admin, StreamsGroupDescription } from "@blumfeld/client";
import {
  ApiKey,
  ErrorCode,
  errorOf,
  type StreamsGroupDescribeResponseTopologyDescriptionNode as TopologyNode,
} from "@blumfeld/core/protocol";
import { CliFailure } from "@blumfeld/terminal/failure";

const sourceType = 1;
const sinkType = 3;

export async function topologyText(admin: Admin, { coordinatorId, groupId }: StreamsGroupDescription): Promise<string> {
  const body = { groupIds: [groupId], includeAuthorizedOperations: false, includeTopologyDescription: true };
  const { groups } = await admin.request({ nodeId: coordinatorId }, ApiKey.StreamsGroupDescribe, body);
  const { errorCode, topologyDescription } = groups[0]!;
  if (errorCode !== ErrorCode.NONE) throw new CliFailure(`streams group ${groupId}: ${errorOf(errorCode).message}`);
  if (topologyDescription === null)
    throw new CliFailure(
      `No topology description is stored for streams group '${groupId}'.`,
      "it needs group.streams.topology.description.plugin.class on the brokers, and a member of Java's Kafka Streams 4.4",
    );
  const { globalStores, subtopologies } = topologyDescription;
  const parts = [
    ...subtopologies.map(({ nodes, subtopologyId }) => partText(subtopologyId, nodes)),
    ...globalStores.map(({ processor, source }, at) =>
      partText(`${subtopologies.length + at} for global store (will not generate tasks)`, [source, processor]),
    ),
  ];
  return `Topologies:\n${parts.join("")}`;
}

function partText(title: string, nodes: readonly TopologyNode[]): string {
  const lines = nodes.map(({ name, nodeType, sinkTopic, sourceTopics, stores, successors }) => {
    const predecessors = nodes.filter((other) => other.successors.includes(name)).map((other) => other.name);
    const to = `      --> ${successors.join(", ") || "none"}\n`;
    const from = `      <-- ${predecessors.join(", ") || "none"}\n`;
    if (nodeType === sourceType) return `    Source: ${name} (topics: [${sourceTopics.join(", ")}])\n${to}`;
    if (nodeType === sinkType) return `    Sink: ${name} (topic: ${sinkTopic})\n${from}`;
    return `    Processor: ${name} (stores: [${stores.join(", ")}])\n${to}${from}`;
  });
  return `   Sub-topology: ${title}\n${lines.join("")}\n`;
}
