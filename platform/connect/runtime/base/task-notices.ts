// The notices of a connector, as one of its tasks gets them.

import { KafkaError } from "@blumfeld/client";
import { unlessAborted } from "@blumfeld/core/base";
import { DropNotice, type InputMarks, type NoticeBoard, type NoticeStore, withTexts } from "@blumfeld/service/notices";
import { RetriableError } from "../../api/connector.ts";
import type { TaskControl } from "./task-control.ts";

/** Resolves with the worker's store, when it has what other workers have stored so far. */
export type CurrentNotices = () => Promise<NoticeStore>;

export interface TaskNotices {
  readonly notices: NoticeBoard;
  readonly inputMarks: InputMarks;
}

/** Throws a KafkaError whose cause may go away as a RetriableError. */
export function throwRetriable(error: unknown): never {
  throw error instanceof KafkaError && error.retriable ? new RetriableError(error.message, { cause: error }) : error;
}

export async function taskNotices(current: CurrentNotices, control: TaskControl): Promise<TaskNotices> {
  const { givenUp, id, secrets, signal } = control;
  const store = await unlessAborted(current(), signal);
  const board = store.boardOf(id.connector);
  return {
    inputMarks: store.marksOf(id.connector),
    notices: {
      raise: async (notice) => board.raise(withTexts(notice, secrets.hide)).catch(throwRetriable),
      async withdraw(subject) {
        // The task may run on another worker by now, and may have raised the notice again there.
        if (!givenUp.aborted) await board.withdraw(subject).catch(throwRetriable);
      },
      list: () => board.list(),
    },
  };
}

export const dropNoticeOn = (notices: NoticeBoard): DropNotice =>
  new DropNotice(notices, "Set errors.log.enable=true to see why, and give a sink a dead letter queue to keep them.");
