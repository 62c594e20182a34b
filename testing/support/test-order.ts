// The order of test files. A run ends sooner if its longest files start first. Vitest knows their times only from an
// earlier run, and in a fresh clone it goes by their size, but the longest tests are often small files.
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** These start first in their project, in this order. A new file belongs here if it takes a twentieth of its tier. */
export const longestFiles: readonly string[] = [
  "testing/commands/released/platform/sample.test.ts",
  "testing/suites/whole/all-services.test.ts",
  "testing/commands/sim/simulation.sim.ts",
  "testing/commands/sim/cluster/scenarios.sim.ts",
  // The first of the system tests packs the tarballs. Those that need them come late enough not to wait for it.
  "tools/package/command.system.test.ts",
  "testing/suites/rights/matrix.test.ts",
  "testing/commands/schedules/schedules.system.test.ts",
  "testing/commands/compat/cdc/postgres-cases.system.test.ts",
  "testing/commands/compat/console/pages.system.test.ts",
  "testing/suites/pipeline/pipeline.test.ts",
  "testing/commands/examples/examples.system.test.ts",
  "testing/commands/types/types.system.test.ts",
  "tools/package/package.system.test.ts",
  "testing/commands/compat/connect/jdbc.system.test.ts",
  "testing/commands/examples/manual.system.test.ts",
  "testing/commands/compat/connect/lake.system.test.ts",
  "tools/package/plug-in.system.test.ts",
  "testing/suites/transcripts/transcripts.test.ts",
  "tools/executable/executable.system.test.ts",
  "testing/suites/sql/killed-jobs.test.ts",
  "testing/suites/security/cluster.test.ts",
  "testing/suites/service/beside-broker.test.ts",
  "apps/cli/cluster/supervisor.system.test.ts",
  "testing/suites/streams/streams-kills.test.ts",
  "testing/commands/compat/cdc/mariadb.system.test.ts",
  "testing/commands/compat/cdc/mariadb-in-use.system.test.ts",
];

function rankOf({ moduleId }: TestSpecification): number {
  const at = longestFiles.findIndex((path) => moduleId.endsWith(`/${path}`));
  return at < 0 ? longestFiles.length : at;
}

export class LongestFirst extends BaseSequencer {
  /** The files of a project stay together: if two projects took turns, each would end the other's workers. */
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const projects = [...new Set(sorted.map(({ project }) => project))];
    return projects.flatMap((project) =>
      sorted.filter((file) => file.project === project).sort((one, other) => rankOf(one) - rankOf(other)),
    );
  }
}
