// Change data capture on a MySQL server as people have it. `npm run check -- compat cdc-mysql` fetches the server.
import { testServerInUse } from "./mysql-in-use.ts";

testServerInUse(false);
