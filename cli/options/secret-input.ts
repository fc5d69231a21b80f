/** Reads the secrets and passwords that a user chooses. None comes from the command line, which other users can see. */

import { randomBytes } from "node:crypto";
import { addAbortSignal } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { Command } from "commander";
import { readTextFile } from "../../node/config/settings-file.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Session } from "../session.ts";
import { withOptionRules } from "./option-rules.ts";

/**
 * Reads a secret from a file or, for `-`, from standard input, with `question` if that is a terminal. The line break and
 * spaces around it are dropped.
 * @throws {CommandError} `usage` if the file cannot be read, or is not UTF-8
 */
export async function readChosenSecret(session: Session, file: string, question: string): Promise<string> {
  if (file === "-" && process.stdin.isTTY) return await ask(session, question);
  const piped = file === "-" ? await buffer(addAbortSignal(session.signal, process.stdin)) : undefined;
  try {
    return readTextFile(piped === undefined ? file : "standard input", piped).trim();
  } catch (error) {
    throw new CommandError("usage", (error as Error).message);
  }
}

async function ask({ output, signal }: Session, message: string): Promise<string> {
  const { password } = await output.texts.prompts();
  // Standard output may be going to a program.
  return (await password({ message, mask: true }, { signal, output: process.stderr })).trim();
}

export interface PasswordOptions {
  readonly passwordFile?: string;
  readonly generatePassword?: boolean;
}

export interface NewPassword {
  readonly password: string;
  /** If so, it must be shown. */
  readonly isGenerated: boolean;
}

/** Adds the options of `PasswordOptions`. */
export function withPasswordOptions(command: Command): Command {
  command
    .option("--password-file <file>", "read the password from this file, or with - from standard input")
    .option("--generate-password", "generate a password, and show it once");
  return withOptionRules(command, {
    "--password-file": { conflicts: ["--generate-password"] },
    "--generate-password": "always",
  });
}

/**
 * Takes the password from where the options say, or else asks for it twice. With `mayGenerate`, it is generated if there
 * is no terminal or the answer is empty.
 * @throws {CommandError} `usage`
 */
export async function readNewPassword(
  session: Session,
  { passwordFile, generatePassword }: PasswordOptions,
  { mayGenerate }: { readonly mayGenerate: boolean },
): Promise<NewPassword> {
  const { users } = session.output.texts;
  const generated = { password: randomBytes(12).toString("hex"), isGenerated: true };
  if (passwordFile !== undefined)
    return { password: await readChosenSecret(session, passwordFile, users.newPassword), isGenerated: false };
  if (generatePassword === true || (mayGenerate && !process.stdin.isTTY)) return generated;
  if (!process.stdin.isTTY) throw new CommandError("usage", users.noTerminal, users.noTerminalHint);
  const password = await ask(session, mayGenerate ? users.newPasswordOrNone : users.newPassword);
  if (mayGenerate && password === "") return generated;
  if (password === (await ask(session, users.repeatPassword))) return { password, isGenerated: false };
  throw new CommandError("usage", users.passwordsDiffer, users.passwordsDifferHint);
}
