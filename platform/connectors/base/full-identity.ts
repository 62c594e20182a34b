// The caution for messages that advise REPLICA IDENTITY FULL without seeing the table's publication.

export const unlessFullHarms =
  "unless it is published with a column list or, from PostgreSQL 18 on, has an unpublished generated column, because its updates would then fail";
