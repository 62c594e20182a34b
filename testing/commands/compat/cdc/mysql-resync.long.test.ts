// Notices and resyncs on a MySQL server. `npm run check -- compat cdc-mysql` fetches the server.
import { testMysqlResyncs } from "./mysql-resync.ts";

testMysqlResyncs(false);
