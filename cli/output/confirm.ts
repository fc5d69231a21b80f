/** Gets the user's consent before a command does harm. Without a terminal, only `--force` counts as consent. */

import { CommandError } from "../errors/command-error.ts";
import type { Output } from "./output.ts";

interface Asker {
  readonly output: Output;
  readonly signal: AbortSignal;
  /** Whether `--force` was given. */
  readonly isForced: boolean;
}

/** Whether the command is interactive, so that it can prompt the user. */
export function canPrompt({ output }: Pick<Asker, "output">): boolean {
  return process.stdin.isTTY && !output.isJson;
}

/**
 * Resolves once the user has accepted what `lines` describe, with `--force` or on a terminal. The session calls this
 * for the consequences that the server lists. A command calls it directly only for harm that the command's arguments
 * name, or for harm on this machine.
 * @throws {CommandError} `usage`, with the lines, if nobody can be asked; `conflict` if the user declines
 */
export async function requireConsent(asker: Asker, lines: readonly string[], hint?: string): Promise<void> {
  if (asker.isForced) return;
  const { consent: texts } = asker.output.texts;
  if (!canPrompt(asker)) throw new CommandError("usage", lines, hint ?? texts.needsForce);
  asker.output.closeProgress();
  if (!(await confirm(asker, [...lines, texts.question].join("\n"))))
    throw new CommandError("conflict", texts.declined);
}

/** Asks a question whose default answer is no. */
export async function confirm({ output, signal }: Omit<Asker, "isForced">, message: string): Promise<boolean> {
  const prompts = await output.texts.prompts();
  return await prompts.confirm({ message, default: false }, { signal });
}
