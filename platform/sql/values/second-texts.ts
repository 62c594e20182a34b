// Writes times as texts that change only once a second.

/**
 * Calls `write` with the start of the second that a time is in, but not again for the same second. Consecutive rows
 * mostly have times of the same second, and then share one string, whose hash V8 also computes only once.
 */
export function oncePerSecond(write: (ms: number) => string): (ms: number) => string {
  let lastSecond = Number.NaN;
  let text = "";
  return (ms) => {
    const second = Math.floor(ms / 1000);
    if (second !== lastSecond) {
      text = write(second * 1000);
      lastSecond = second;
    }
    return text;
  };
}
