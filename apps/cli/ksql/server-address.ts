// Where commands look for a ksqlDB server.

export const ksqlVariable = "BLUM_KSQL";
/** Where `blum ksql start` and `blum start --with ksql` listen. */
export const ksqlDefault = "http://127.0.0.1:8088";
