/**
 * Messages begin with a small letter, since commands print them too. The page shows them with a large one, unless they
 * begin with a name, such as `orders-7: …`.
 */
export const sentence = (message: string): string =>
  /^[a-z]+ /.test(message) ? message[0]!.toUpperCase() + message.slice(1) : message;

/** Shows a sentence from the service. Names from the user's data stand between backticks there, and are shown in the font for code. */
export function Words({ text }: { text: string }) {
  return <>{text.split("`").map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : part))}</>;
}
