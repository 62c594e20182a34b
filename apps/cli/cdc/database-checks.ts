// The databases that `blum cdc check` knows, by the protocol of their URLs. Each check is loaded only when it is needed.
import type { DatabaseCheck } from "@blumfeld/connectors/cdc";

const postgres = async (): Promise<DatabaseCheck> => (await import("@blumfeld/connectors/postgres-cdc")).checkPostgres;
const mysql = async (): Promise<DatabaseCheck> => (await import("@blumfeld/connectors/mysql-cdc")).checkMysql;
const mongodb = async (): Promise<DatabaseCheck> => (await import("@blumfeld/connectors/mongodb-check")).checkMongodb;

export const databaseChecks: Readonly<Record<string, () => Promise<DatabaseCheck>>> = {
  "postgresql:": postgres,
  "postgres:": postgres,
  "mysql:": mysql,
  "mariadb:": mysql,
  "mongodb:": mongodb,
  "mongodb+srv:": mongodb,
};
