// `blum standby switch`: makes a cluster the primary without loss, whether it is a standby, empty, or the former primary.

import { sleep } from "@blumfeld/core/base";
import { silentLogger } from "@blumfeld/host/logging";
import { allTopics, Cluster, CopyFailure } from "@blumfeld/standby/base";
import { outwaitDeadMembers, prepareStandby } from "@blumfeld/standby/role";
import { type FollowerParts, planReversal, Standby, standbyTopics } from "@blumfeld/standby/standby";
import { StateWriter } from "@blumfeld/standby/state";
import { isConfirmed } from "@blumfeld/terminal/connection/flags";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { withProgress } from "../base/progress-bar.ts";
import { keyFilesOf, selectionOf, sourceOptionsOf } from "./flags.ts";
import { type PromoteFlags, runPromote } from "./run-promote.ts";
import { keptText, type ReverseFlags, rangesText, reverseKeeping } from "./run-reverse.ts";
import { summariesOfKind, withState } from "./stored-status.ts";

export interface SwitchFlags extends PromoteFlags, ReverseFlags {}

interface SwitchParts extends FollowerParts {
  readonly copiesAcls: boolean;
}

const pauseMs = 100;

export async function runSwitch(io: CliIo, flags: SwitchFlags): Promise<void> {
  const follows = await withState(io, flags, async (target, state) => {
    const source = new Cluster(await sourceOptionsOf(io, flags));
    try {
      await source.refresh();
      // The way back takes what the way there has taken.
      const status =
        state.tables.standby.get(source.id) ?? (await new StateWriter(source).read()).tables.standby.get(target.id);
      const copiesAcls = status?.copiesAcls ?? true;
      const isChosen = (flags.topics ?? flags.exclude) !== undefined;
      const selection = isChosen ? selectionOf(flags) : (status?.selection ?? allTopics);
      return await follow(io, flags, { source, target, state, selection, copiesAcls, keyFiles: keyFilesOf(flags) });
    } finally {
      await source.close();
    }
  });
  if (follows) await runPromote(io, flags);
}

/** Brings the target close behind the source. Returns false if that was only shown. */
async function follow(io: CliIo, flags: SwitchFlags, parts: SwitchParts): Promise<boolean> {
  const { selection, source, state, target } = parts;
  const reversed = await planReversal(parts);
  const copies = (await standbyTopics(target, selection)).filter(({ followed }) => followed.clusterId === source.id);
  if (!isConfirmed(flags)) {
    if (reversed.length === 0 && copies.length > 0) return true;
    const lines = [
      reversed.length === 0 ? "" : rangesText(reversed, []),
      reversed.some(({ ranges }) => ranges.length > 0) ? `They would be saved in ${flags.keep}, and removed.\n` : "",
      `A switch would copy ${source.address} to ${target.address}, and then make that the primary.\n`,
      "Nothing was changed. Add --yes to switch.\n",
    ];
    report(io, flags, { executed: false, reversed }, () => lines.join(""));
    return false;
  }
  // Standard output has only the promotion's result, so that it is one document with --json.
  if (reversed.length > 0) io.error(keptText((await reverseKeeping(parts, reversed, flags.keep)).kept, target));
  const isRunning = summariesOfKind(state, "standby").some((one) => one.owner === source.id && one.isRunning);
  const isInterrupted = copies.some(({ followed }) => followed.phase === "promoting");
  if (!isInterrupted && (!isRunning || reversed.length > 0)) await catchUp(io, parts);
  if (reversed.length > 0) await outwaitDeadMembers(parts);
  return true;
}

/** Copies while the source still takes writes, so that the promotion stops them only briefly. */
async function catchUp(io: CliIo, parts: SwitchParts): Promise<void> {
  const { source, target } = parts;
  await prepareStandby(parts);
  const startedMs = target.clock.wallMs();
  const standby = await Standby.start({
    ...parts,
    source: source.options,
    target: target.options,
    logger: silentLogger,
  });
  try {
    await withProgress(io, "copying", async (show) => {
      let totalCount = 0;
      let moved = { bytes: -1, atMs: 0 };
      for (;;) {
        await Promise.race([sleep(target.timers, pauseMs), standby.ended]);
        const { behindCount, completeMs, problems } = standby.status;
        if ((completeMs ?? 0) >= startedMs) return;
        totalCount = Math.max(totalCount, behindCount);
        show(totalCount - behindCount, totalCount);
        const nowMs = target.clock.monotonicMs();
        if (standby.copiedBytes > moved.bytes) moved = { bytes: standby.copiedBytes, atMs: nowMs };
        if (nowMs - moved.atMs > target.timeoutMs)
          throw new CopyFailure(
            `the copy has made no progress for ${target.timeoutMs} ms, and nothing was switched. ${problems[0]?.text ?? ""}`,
            problems[0]?.repair ?? "check both clusters with `blum doctor`",
          );
      }
    });
  } finally {
    await standby.close();
  }
}
