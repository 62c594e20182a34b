// Bugs that the client once had, which its simulation has to find.
import { CallbackScope } from "@blumfeld/client/base/callbacks.ts";
import { AssignedPartition } from "@blumfeld/client/consumer/assigned-partition.ts";
import type { GroupMetadata } from "@blumfeld/client/consumer/group/group-offsets.ts";
import { OffsetCommitter } from "@blumfeld/client/consumer/group/offset-committer.ts";
import { Rebalancer } from "@blumfeld/client/consumer/group/rebalancer.ts";
import { OffsetTracker } from "@blumfeld/client/consumer/offset-tracker.ts";
import { Runner } from "@blumfeld/client/consumer/run.ts";
import { HandlerContext } from "@blumfeld/client/handlers/handler-run.ts";
import { TransactionManager } from "@blumfeld/client/producer/transaction-manager.ts";
import { type PlantedBug, replaceGetter, replaceMethod } from "./plant.ts";

export const clientBugs: readonly PlantedBug[] = [
  {
    name: "refused-record-ignored",
    what: "a transaction commits although the client has refused one of its records",
    plant: () => replaceMethod(TransactionManager, "onRecordRefused", () => () => {}),
  },
  {
    name: "zombie-commits",
    what: "a member that has lost its partitions sends offsets with the generation -1, which brokers accept",
    plant: () =>
      replaceGetter(
        OffsetCommitter,
        "metadata",
        (real) =>
          function () {
            return { ...(real.call(this) as GroupMetadata), generation: -1, memberId: "" };
          },
      ),
  },
  {
    name: "failed-message-done",
    what: "the message with which a loop has failed counts as done when the program reads on",
    plant: () => replaceMethod(OffsetTracker, "abandonLent", () => () => {}),
  },
  {
    name: "aborted-handler-counts",
    what: "a handler that returns because its signal has aborted has processed its message",
    plant: () => replaceGetter(HandlerContext, "mayHaveGivenUp", () => () => false),
  },
  {
    name: "close-skips-listener",
    what: "close does not call onRevoked",
    plant: () => replaceMethod(Rebalancer, "close", () => async () => {}),
  },
  {
    name: "revoked-handed-out",
    what: "messages are handed out while onAssigned or onRevoked runs for their partition",
    plant: () =>
      replaceGetter(
        AssignedPartition,
        "isReadable",
        () =>
          function () {
            return !this.isPaused && !this.isHeld && !this.isChecking;
          },
      ),
  },
  {
    name: "positions-without-handler",
    what: "positions() in a handler leaves out the batch in hand",
    plant: () =>
      replaceMethod(
        Runner,
        "offsetWithRunning",
        () => (partition) => (partition as AssignedPartition).tracker.committable,
      ),
  },
  {
    name: "stop-goes-on",
    what: "handlers begin after run was stopped",
    plant: () => replaceGetter(OffsetTracker, "deliveries", () => () => []),
  },
  {
    name: "failed-listener-stalls",
    what: "after onAssigned has thrown, the member keeps the partitions and never reads them",
    plant: () => replaceGetter(Rebalancer, "isRetryDue", () => () => false),
  },
  {
    name: "close-waits-for-itself",
    what: "close in a handler waits for that handler",
    plant: () => replaceGetter(CallbackScope, "isInside", () => () => false),
  },
];
