// How the notices of standbys, backups and restores are stored in a cluster. Release 0.4 reads this format too.
import type { NoticeEntry } from "./notice-records.ts";

export const copyStateTopic = "_standby";
export const restoreOwner = "restore";

export const copyNoticeKey = (owner: string, subject: string): string => `notice/${owner} ${subject}`;

export const copyNoticeRecord = ({ name, owner, value }: NoticeEntry) => ({
  key: copyNoticeKey(owner, name),
  value: value && JSON.stringify({ ...value, owner }),
});
