// The order of test files. A run ends sooner if its long files start early. Vitest knows their times only from an
// earlier run, and in a fresh clone it goes by their size, but the longest tests are often small files. Quick files have
// no recorded time. They run folder by folder, so that a worker's heap stays small for longer.
import { posix } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { recordedTimes } from "./recorded-times.ts";

export class LongestFirst extends BaseSequencer {
  /** The files of a project stay together: if two projects took turns, each would end the other's workers. */
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const times = recordedTimes();
    const secondsOf = ({ moduleId, project }: TestSpecification): number =>
      times.get(posix.relative(project.config.root, moduleId))?.seconds ?? 0;
    const sorted = await super.sort(files);
    const projects = [...new Set(sorted.map(({ project }) => project))];
    sorted.sort((one, other) => secondsOf(other) - secondsOf(one) || (one.moduleId < other.moduleId ? -1 : 1));
    return projects.flatMap((project) => sorted.filter((file) => file.project === project));
  }
}
