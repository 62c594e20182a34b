// How a command prints a warning.
import { colors } from "@blumfeld/terminal/colors";
import { plainText } from "@blumfeld/terminal/plain-text";

export const warningLine = (warning: string): string => `${colors.yellow("warning:")} ${plainText(warning)}\n`;
