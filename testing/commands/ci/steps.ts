// The steps that every CI run has, by stage. The long runs are in long-runs.ts.

export interface Step {
  readonly name: string;
  /** A command line for bash, run in the project's root. */
  readonly command: string;
  /** Whether the step keeps all cores busy or has tight timeouts, so that no other step may run beside it. */
  readonly isAlone?: boolean;
}

const npmRun = (script: string): Step => ({ name: `npm run ${script}`, command: `npm run --silent ${script}` });

/** A time zone with an offset of minutes, and a locale with other digit groups and its own rules for upper case. */
const unusualPlace = "TZ=Pacific/Chatham LANG=tr_TR.UTF-8";

export const stages: Readonly<Record<string, readonly Step[]>> = {
  test: [
    {
      name: "npm ci && npm test",
      command: `.ci/fresh-clone 'export BLUMFELD_CHECK_SKIPS=1 ${unusualPlace}; npm ci && npm test'`,
      isAlone: true,
    },
  ],
  // `released` is the longest of these six steps and waits much, so the others run beside it.
  promises: ["released", "surface -- --check"].map(npmRun),
  source: ["docs", "lint", "typecheck", "codegen:check"].map(npmRun),
  system: [{ ...npmRun("test:system"), isAlone: true }],
};

/** On a new machine this step mostly waits for downloads, so it runs beside the stages before the system tests. */
export const installation: Step = npmRun("test:system -- --install");
