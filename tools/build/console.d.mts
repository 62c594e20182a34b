export function buildConsole(root: string, folder?: string): Promise<string[]>;
