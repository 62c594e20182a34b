// Puts names and texts in quotes for SQL statements.

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const tableSql = ({ name, namespace }: { readonly namespace: string; readonly name: string }): string =>
  `${quoted(namespace)}.${quoted(name)}`;
export const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
