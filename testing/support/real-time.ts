// The one way in which a quick or a system test may sleep outside a polling loop. tools/tidy/sleeps.ts refuses others.

/**
 * Resolves after `ms` of real time. It is for tests whose subject is the passage of time: a token expires, a handler is
 * slow, a timeout must not fire, a load runs between kills. The test must also pass if the wait takes much longer.
 * To wait until something has happened, poll for it instead.
 *
 * @param _reason tells the reader what happens in this time.
 */
export function letTimePass(ms: number, _reason: string): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
