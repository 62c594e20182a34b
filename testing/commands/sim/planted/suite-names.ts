// The simulations that have planted bugs. CI reads this list without loading the simulations.

export const plantedSuiteNames = ["quorum", "cluster", "damage", "bucket", "lake", "client", "standby"] as const;
export type PlantedSuiteName = (typeof plantedSuiteNames)[number];
