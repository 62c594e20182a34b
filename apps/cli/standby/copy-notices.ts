// The notices that standbys, backups and restores have stored in a cluster, for `blum notice`.
import { errorMessage } from "@blumfeld/core/base";
import { summariesOf } from "@blumfeld/standby/state";
import { namedBootstrap } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import type { Holder, NoticeFlags, NoticeService } from "../notices/notice-services.ts";
import { withState } from "./stored-status.ts";

export const copyKinds = ["standby", "backup", "restore"] as const;

export interface CopyHolder extends Omit<Holder, "kind" | "hasFailed"> {
  readonly kind: (typeof copyKinds)[number];
}

/** A user may be able to reach the services and not the brokers, and must not wait long for them. */
const answerSecondsMax = 5;

/** Resolves with null if the cluster was not asked, or has not answered. `services` are those that the command asks. */
export async function copyHolders(
  io: CliIo,
  flags: NoticeFlags,
  services: readonly NoticeService[],
): Promise<CopyHolder[] | null> {
  const isNamed = Boolean(namedBootstrap(io, flags));
  // Options select services. A cluster at the default address need not be that of services elsewhere.
  if (services.some(({ origin }) => origin === "option" || (origin !== "default" && !isNamed))) return null;
  try {
    return await withState(io, { ...flags, timeout: `${answerSecondsMax}` }, async (_, state) =>
      summariesOf(state, Date.now()).map(({ kind, owner }) => ({
        kind,
        name: owner,
        notices: state.noticesOf(owner),
        dismiss: (subject) =>
          withState(io, flags, (_, current) => current.withdraw(owner, (one) => one === (subject ?? one))),
      })),
    );
  } catch (error) {
    io.error(`${plainText(`the notices of standbys and backups are unknown: ${errorMessage(error)}`)}\n`);
    return null;
  }
}
