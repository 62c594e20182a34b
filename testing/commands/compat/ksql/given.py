"""What clients.ts gives each Python program as its argument, and how long the programs wait."""
import json
import sys

import httpx

given = json.loads(sys.argv[1])
types, login = given["types"], given["login"]
WAIT_S = 60

# Some calls of the clients take no timeout, and httpx's default of 5 s is too short for a busy machine.
vars(httpx._config.DEFAULT_TIMEOUT_CONFIG).update(connect=WAIT_S, read=WAIT_S, write=WAIT_S, pool=WAIT_S)
