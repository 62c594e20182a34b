// npm run check -- bench standby: a standby beside MirrorMaker 2, a planned switch, a restore, and a backup's memory.
import type { Options } from "../options.ts";
import { comparedRows, ownRows } from "../rounds.ts";
import type { Suite } from "../suite.ts";
import { measureMemory, measureRestore, memoryFigures, restoreFigures } from "./backup-measures.ts";
import { followFigures, measureFollowing } from "./follow-measure.ts";
import { measureSwitch, switchFigures } from "./switch-measure.ts";

const names = ["standby-follow", "standby-switch", "standby-restore", "standby-memory"];

export function standbySuite({ against, isQuick, rounds }: Options): Suite {
  return {
    names,
    sets: { standby: names },
    peers: ["mirrormaker"],
    async *run(chosen) {
      if (chosen.includes("standby-follow"))
        yield comparedRows(
          { name: "standby-follow", figures: followFigures },
          against === undefined ? ["blumfeld"] : ["blumfeld", "kafka"],
          rounds,
          (subject) => measureFollowing(subject === "blumfeld" ? "standby" : "mirrormaker", isQuick),
        );
      if (chosen.includes("standby-switch"))
        yield ownRows("standby-switch", switchFigures, rounds, () => measureSwitch(isQuick ? 10 : 100));
      if (chosen.includes("standby-restore"))
        yield ownRows("standby-restore", restoreFigures, rounds, () => measureRestore(isQuick ? 1e8 : 2e9));
      if (chosen.includes("standby-memory"))
        yield ownRows("standby-memory", memoryFigures, rounds, () => measureMemory(isQuick ? 500 : 10_000));
    },
  };
}
