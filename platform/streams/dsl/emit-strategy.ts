// EmitStrategy: whether a windowed aggregate sends every change of a window, or each window once.
import { checkOptions } from "../option-checks.ts";

export interface FinalOptions {
  /**
   * If no record comes for this many milliseconds, windows close by the wall clock. Default: a window closes only when a later record comes, so the last
   * windows of a quiet topic stay open.
   */
  readonly closeWhenIdleMs?: number;
}

export class EmitStrategy {
  /** The options for sending each window once, when it has closed. Null: every change of a window is sent. */
  readonly final: FinalOptions | null;

  private constructor(final: FinalOptions | null) {
    this.final = final;
  }

  /** Sends every change of a window. This is the default. */
  static onWindowUpdate(): EmitStrategy {
    return new EmitStrategy(null);
  }

  /** Sends each window once, when it has closed. */
  static onWindowClose(options: FinalOptions = {}): EmitStrategy {
    checkOptions("onWindowClose", options, ["closeWhenIdleMs"]);
    return new EmitStrategy(checkedFinal(options));
  }
}

/** Returns the options. Throws a RangeError if `closeWhenIdleMs` is not an integer of at least 1. */
export function checkedFinal<Options extends FinalOptions>(options: Options): Options {
  const { closeWhenIdleMs } = options;
  if (closeWhenIdleMs === undefined || (Number.isSafeInteger(closeWhenIdleMs) && closeWhenIdleMs > 0)) return options;
  throw new RangeError(`closeWhenIdleMs is ${closeWhenIdleMs}: it must be an integer of at least 1`);
}
