// V8's options for processes that run much code, each piece briefly: Vitest, its workers and the TypeScript compiler.
// With the defaults they spend a sixth of their CPU time on optimizing code that soon stops running. The programs that
// are tested, such as `blum`, keep the defaults.

/** V8 optimizes later and inlines less. It accepts these also in a process that already runs. */
export const optimizerFlags: readonly string[] = [
  "--max-inlined-bytecode-size-cumulative=200",
  // Newer versions of V8 lack this option.
  ...(process.versions.node.startsWith("20.") ? ["--interrupt-budget=600000"] : []),
];

export const briefRunFlags: readonly string[] = [...optimizerFlags, "--no-flush-bytecode", "--no-parallel-scavenge"];
