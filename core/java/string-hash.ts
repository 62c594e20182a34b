// Java's hash of a string (java.lang.String.hashCode). It decides to which partition of an internal topic a key, such as a group id, belongs.

export function javaStringHash(text: string): number {
  let hash = 0;
  for (let index = 0; index < text.length; index++) hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0;
  return hash;
}
