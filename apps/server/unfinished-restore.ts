// Tells at a broker's start that a restore has not ended. The broker would otherwise look ready with half its records.
import { type Logger, someOf } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import { followsSetting, restoringPrefix } from "@blumfeld/core/model";

const shownTopicsMax = 5;

export function warnOfUnfinishedRestore({ configs, topics }: MetadataImage, logger: Logger): void {
  const isRestoring = (name: string) => configs.topic(name).get(followsSetting)?.startsWith(restoringPrefix);
  const names = [...topics.byName.keys()].filter(isRestoring);
  if (names.length === 0) return;
  logger.warn(
    { topicCount: names.length },
    `the restore of ${someOf(names, shownTopicsMax)} has not finished, so these topics are read-only and may lack records; unless it is running, repeat its command, \`blum start --restore PLACE\` or \`blum restore PLACE\``,
  );
}
