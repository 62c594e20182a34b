// Tries the sink's login at its start. Otherwise a sink with a wrong key would look healthy until its first object.
import { type Logger, type Timers, within } from "@blumfeld/core/base";
import type { S3Objects } from "@blumfeld/host/remote";

const waitMsMax = 3000;
/** S3 checks the login before the permission, so a user who may only write gets none of these. */
const refusals = new Set(["InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken"]);

/** Rejects, and closes `objects`, only if the server refuses the login. Other failures are left to the first write. */
export async function checkLogin(
  objects: Pick<S3Objects, "close" | "list">,
  timers: Timers,
  logger: Pick<Logger, "warn">,
): Promise<void> {
  try {
    await within(timers, waitMsMax, objects.list("blumfeld-login-check", null));
  } catch (error) {
    const code = String(((error as Error).cause as Error | undefined)?.name);
    if (refusals.has(code)) {
      objects.close();
      throw error;
    }
    if (code !== "AccessDenied") logger.warn({ error: String(error) }, "the login to the bucket could not be checked");
  }
}
