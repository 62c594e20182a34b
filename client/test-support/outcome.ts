// Lets a test see whether a promise has settled, without waiting for it.

/** The promise's rejection counts as handled. */
export class Outcome<Result> {
  state: "pending" | "resolved" | "rejected" = "pending";
  value: Result | undefined;
  error: unknown;

  constructor(promise: Promise<Result>) {
    promise.then(
      (value) => {
        this.state = "resolved";
        this.value = value;
      },
      (error: unknown) => {
        this.state = "rejected";
        this.error = error;
      },
    );
  }
}
