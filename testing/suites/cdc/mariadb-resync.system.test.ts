// Notices and resyncs on a MariaDB server. mysql-resync.ts has the tests.
import { testMysqlResyncs } from "../../commands/compat/cdc/mysql-resync.ts";

testMysqlResyncs(true);
