// Change data capture on a MariaDB server as people have it. mysql-in-use.ts has the tests.
import { testServerInUse } from "../../commands/compat/cdc/mysql-in-use.ts";

testServerInUse(true);
