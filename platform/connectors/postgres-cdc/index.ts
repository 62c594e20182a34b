// The connector for changes in a PostgreSQL database, and the check whether a database is ready for it.
export { checkPostgres } from "./check.ts";
export { postgresCdc, postgresCdcWithTemporarySlot } from "./connector.ts";
export { type DatabaseTrace, postgresTraces, removePostgresTraces } from "./traces.ts";
