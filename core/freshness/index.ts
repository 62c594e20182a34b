// Up to when an output is complete, and which step holds that time back. docs/internals/design/lasting-work.md has the model.
export * from "./evidence.ts";
export * from "./freshness.ts";
export * from "./input-progress.ts";
export * from "./marks.ts";
export * from "./proofs.ts";
export * from "./step.ts";
export * from "./step-report.ts";
