// Reads the files of input that several recorded cases share, such as the events of nexmark. Each file is read once.

import type { InputItem } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { goldenObjects } from "../golden/index.ts";

const files = new Map<string, readonly InputItem[]>();

export function inputFile(name: string): readonly InputItem[] {
  const known = files.get(name) ?? goldenObjects<InputItem>(`sql/${name}`);
  files.set(name, known);
  return known;
}
