// Notices, and how readers of topics find the gaps in their input. This entry loads neither HTTP nor the Kafka client.
export { ConsumerWatch } from "./consumer-watch.ts";
export * from "./copy-notice.ts";
export { CrashWatch } from "./crash-watch.ts";
export { DropNotice } from "./drop-notice.ts";
export { divergedSubject, type GapReader, gapsBefore, raiseGap, topicOfGap } from "./gap-notices.ts";
export { InputLedger, type InputMark, type InputMarks } from "./input-ledger.ts";
export { MemoryNoticeBoard } from "./memory-notice-board.ts";
export type { Notice, NoticeBoard, NoticeInit, ShownNotice } from "./notice.ts";
export { noticeKinds } from "./notice.ts";
export { isStopping, listedSubject, textCharsMax } from "./notice-bounds.ts";
export type { NoticeEntry } from "./notice-records.ts";
export { type NoticeDocument, NoticeStore, type NoticeStoreOptions } from "./notice-store.ts";
export { ResyncWatch, resyncHeader } from "./resync-watch.ts";
export { countsByKind, passingNotices, withTexts } from "./shown-notices.ts";
