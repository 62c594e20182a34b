/** The warning for a new group that starts at the end of a topic, although nobody has chosen that. */
export function passedOverWarning(groupId: string, topic: string, count: number, command = "group"): string {
  return (
    `the group ${groupId} is new to the topic ${topic}, so it passes over about ${count} earlier records. To get them, ` +
    `stop the group and run \`blum ${command} reset\`. Set autoOffsetReset to "earliest" or "latest" to choose the start.`
  );
}
