// The notices that standbys, backups and restores have stored in a cluster, for `blum notice`.
import { errorMessage } from "@blumfeld/core/base";
import { summariesOf } from "@blumfeld/standby/state";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { clusterSecondsMax, type Holder, type NoticeFlags } from "../notices/notice-services.ts";
import { withState } from "./stored-status.ts";

export const copyKinds = ["standby", "backup", "restore"] as const;

export interface CopyHolder extends Omit<Holder, "kind" | "hasFailed"> {
  readonly kind: (typeof copyKinds)[number];
}

/** Resolves with null if the cluster has not responded. */
export async function copyHolders(io: CliIo, flags: NoticeFlags): Promise<CopyHolder[] | null> {
  try {
    return await withState(io, { ...flags, timeout: `${clusterSecondsMax}` }, async (_, state) =>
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
