/** Yes/no prompts with which CLI commands ask the user for confirmation. */

import type { Session } from "../session.ts";

/** Whether the command is interactive, so that it can prompt the user. */
export function canPrompt({ output }: Pick<Session, "output">): boolean {
  return process.stdin.isTTY && !output.isJson;
}

/** Asks a question whose default answer is no. */
export async function confirm({ output, signal }: Session, message: string): Promise<boolean> {
  const prompts = await output.texts.prompts();
  return await prompts.confirm({ message, default: false }, { signal });
}
