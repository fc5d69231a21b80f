import { constants } from "node:fs";
import { appendFile } from "node:fs/promises";

/** A pipe without a reader would otherwise keep a thread for ever, and the process from ending. */
const flag = constants.O_APPEND | constants.O_CREAT | constants.O_WRONLY | constants.O_NONBLOCK;

/** Adds text to the end of whatever file has this name now; only its owner can read a new one. Nothing is synced. */
export function appendText(path: string, text: string): Promise<void> {
  return appendFile(path, text, { mode: 0o600, flag });
}
