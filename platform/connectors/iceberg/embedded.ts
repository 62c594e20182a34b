// What SQL's connector `iceberg` shares with the sink.
export { type Lake, newTableProperties, openLake, propertiesOfNewTable } from "./lake.ts";
export { rowConverter } from "./records/row-converter.ts";
