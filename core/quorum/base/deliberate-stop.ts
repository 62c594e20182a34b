// Ends a node for a reason that its operator has to remove, as opposed to a bug.

export class DeliberateStop extends Error {
  /** Commands print such errors without a stack trace. The advice is in the message, because a log shows only that. */
  readonly nextStep = "";
}
