// Names the topic through which dead letters return to one group.

/** The name begins with the group's name, and so with its team's prefix. */
export const redeliveryTopic = (groupId: string): string => `${groupId}-blumfeld-redelivery`;
