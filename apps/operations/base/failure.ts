// Why an operation failed, in words for the user. The command line turns it into an exit code, the console into an
// HTTP status.

export class OperationFailure extends Error {
  override name = "OperationFailure";
  /** What the user should do. */
  readonly nextStep: string;
  /** Whether the request itself is invalid, whatever the state of the cluster. */
  readonly isInvalidInput: boolean;

  constructor(message: string, nextStep: string, { isInvalidInput = false } = {}) {
    super(message);
    this.nextStep = nextStep;
    this.isInvalidInput = isInvalidInput;
  }
}
