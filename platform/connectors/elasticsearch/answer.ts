// What the answer to a bulk request means for each operation in the request. The request may succeed as a whole while some of its operations have failed.
import type { Operation } from "./operation.ts";

/** The cluster's answer to one operation of a bulk request. Contains only the fields that the request asks for. */
export interface ItemAnswer {
  readonly status: number;
  readonly error?: {
    readonly type?: string;
    readonly reason?: string;
    readonly caused_by?: { readonly reason?: string };
  };
}

/**
 * `written`: the index has what the record says, or something newer. `retry`: the operation may succeed later. `refused`: this document cannot be written, but
 * others can. `failed`: no document can be written, for example because the user has no right to write.
 */
export type Fate = "written" | "retry" | "refused" | "failed";

/** Errors that go away when somebody opens the index, makes room on the disk, or creates the index. */
const mayPass =
  /^(index_closed_exception|cluster_block_exception|index_not_found_exception|unavailable_shards_exception)$/;

export function fateOf(operation: Pick<Operation, "kind" | "isVersioned">, { error, status }: ItemAnswer): Fate {
  const { isVersioned, kind } = operation;
  if (status >= 200 && status < 300) return "written";
  if (status === 404 && kind === "delete") return "written";
  if (mayPass.test(error?.type ?? "")) return "retry";
  // 409 means a conflict. If the operation has a version, the index already has a newer version of the document. If the operation is a `create` that was sent
  // again, the first attempt has already written the document. In both cases nothing is left to write. Any other operation is sent again.
  if (status === 409) return isVersioned || kind === "create" ? "written" : "retry";
  if (status === 429 || status >= 500) return "retry";
  return status === 400 || status === 404 || status === 413 ? "refused" : "failed";
}

/** Whether an error has the form of the cluster's own. Any other may come from a proxy before it. */
export const isOfCluster = ({ error }: ItemAnswer): boolean => /_exception$/.test(String(error?.type));

/** Errors with which the cluster refuses a whole request because of one operation, such as an id that is too long. */
const ofOneOperation = /^(action_request_validation|x_content_parse|json_parse)_exception$/;

/**
 * What an answer without an item for each operation means. It never says that a document is written or deleted.
 * `refused`: the cluster itself has found one of the operations wrong.
 */
export function fateOfRequest(answer: ItemAnswer): Exclude<Fate, "written"> {
  const { error, status } = answer;
  if (!isOfCluster(answer) || mayPass.test(error!.type!)) return "retry";
  if (status === 400 && (ofOneOperation.test(error!.type!) || /\bline \[\d+\]/.test(error!.reason ?? "")))
    return "refused";
  return status === 401 || status === 403 ? "failed" : "retry";
}

/** The cluster's explanation, such as `mapper_parsing_exception: failed to parse field [age]: For input string: "old"`. */
export function explanation({ error, status }: ItemAnswer): string {
  const parts = [error?.type, error?.reason, error?.caused_by?.reason].filter((part) => part !== undefined);
  return parts.length === 0 ? `status ${status}` : parts.join(": ").slice(0, 2000);
}

export interface Outcome {
  readonly retry: readonly Operation[];
  readonly refused: readonly { readonly operation: Operation; readonly reason: string }[];
  readonly failed: readonly { readonly operation: Operation; readonly reason: string }[];
  /** Why the first operation in `retry` has to be sent again, with the name of its index. Empty if `retry` is empty. */
  readonly retryReason: string;
  /** The operations that count as written because the index has a higher version, each with the explanation. */
  readonly conflicts?: ReadonlyMap<Operation, string>;
}

/**
 * Sorts the operations of a request by what has to happen next: those to send again, those that were refused, and those after which nothing can be written. An
 * operation that is in none of these lists has succeeded.
 */
export function outcomeOf(operations: readonly Operation[], answers: readonly ItemAnswer[]): Outcome {
  const retry: Operation[] = [];
  const refused: Outcome["refused"][number][] = [];
  const failed: Outcome["failed"][number][] = [];
  let retryReason = "";
  const conflicts = new Map<Operation, string>();
  // The documents with an operation that must be sent again and has no version. Without a version, the repeated operation would overwrite the results of later
  // operations on the same document. So these are sent again too, even if they have succeeded.
  const behind = new Set<string>();
  for (const [index, operation] of operations.entries()) {
    const answer = answers[index] ?? { status: 500 };
    const fate = fateOf(operation, answer);
    if (fate === "written" && answer.status === 409) conflicts.set(operation, explanation(answer));
    const reason = fate === "written" ? "" : explanation(answer);
    if (fate === "retry" || (operation.document !== null && behind.has(operation.document) && fate === "written")) {
      if (retry.length === 0) retryReason = `${operation.index}: ${reason}`;
      retry.push(operation);
      if (!operation.isVersioned && operation.document !== null) behind.add(operation.document);
    } else if (fate === "refused") refused.push({ operation, reason });
    else if (fate === "failed") failed.push({ operation, reason });
  }
  return { retry, refused, failed, retryReason, ...(conflicts.size > 0 && { conflicts }) };
}
