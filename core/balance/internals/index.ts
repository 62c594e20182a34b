// The planner's classes, exported only for the simulator, which plants bugs in them.
export { Layout } from "../layout.ts";
export { Scale } from "../measures.ts";
export { Safety } from "../safety.ts";
