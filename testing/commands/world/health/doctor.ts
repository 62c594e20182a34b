// Judges `blum doctor`: it is red while work stands still, and green when all is well again.
import { poll } from "../waiting.ts";
import type { World } from "../world.ts";
import { judgeNotices } from "./notices.ts";

interface Finding {
  readonly check: string;
  readonly level: string;
}

/** How full the disk is does not depend on the world. */
const isProblem = ({ check, level }: Finding): boolean => level === "problem" && check !== "disks";

/** The warnings and problems. */
export async function askDoctor({ machine }: World): Promise<Finding[]> {
  const { findings } = await machine.site.blumJson<{ findings: Finding[] }>("doctor", "--sample", "2");
  return findings.filter(({ level }) => level !== "ok");
}

export async function requireRedDoctor(world: World, check: string, cause: string): Promise<void> {
  if (!world.reportsFreshness) return;
  const findings = await askDoctor(world);
  // Other work may be stopped meanwhile, so not every problem will do.
  if (!findings.some((finding) => isProblem(finding) && finding.check === check))
    world.faults.set("doctor", `it has no problem of ${check} although ${cause}: ${JSON.stringify(findings)}`);
}

export async function requireGreenDoctor(world: World): Promise<void> {
  async function look(): Promise<Finding[]> {
    // A notice may come late, and keeps the doctor red until it is dismissed.
    await world.attempt("notices", () => judgeNotices(world));
    return world.faults.size > 0 ? [] : (await askDoctor(world)).filter(isProblem);
  }
  const problems = await poll(look, ({ length }) => length === 0);
  if (problems.length > 0) throw new Error(`all outputs are right, but it reports ${JSON.stringify(problems)}`);
}
