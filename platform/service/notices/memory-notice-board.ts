// A notice board that stores nothing, for tests.
import type { Notice, NoticeBoard, NoticeInit } from "./notice.ts";

export class MemoryNoticeBoard implements NoticeBoard {
  readonly #notices = new Map<string, Notice>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number = Date.now) {
    this.#nowMs = nowMs;
  }

  async raise(notice: NoticeInit): Promise<void> {
    const sinceMs = this.#notices.get(notice.subject)?.sinceMs ?? this.#nowMs();
    this.#notices.set(notice.subject, { ...notice, sinceMs });
  }

  async withdraw(subject: string): Promise<void> {
    this.#notices.delete(subject);
  }

  list(): readonly Notice[] {
    return [...this.#notices.values()];
  }
}
