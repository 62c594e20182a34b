// The connectors for MySQL and MariaDB, and the check whether a server is ready for them.
export { checkMysql } from "./check.ts";
export { mariadbCdc, mysqlCdc, mysqlCdcWithHistory } from "./connectors.ts";
