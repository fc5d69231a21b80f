/**
 * Appends text to a file outside the stores, such as the audit log. The file is reopened for every call, so it can be
 * rotated.
 */

import { constants } from "node:fs";
import { appendFile } from "node:fs/promises";

/** Without `O_NONBLOCK`, a pipe with no reader would block a thread forever and keep the process from exiting. */
const flag = constants.O_APPEND | constants.O_CREAT | constants.O_WRONLY | constants.O_NONBLOCK;

/** Appends without syncing. If the file is created, only its owner can read it. */
export function appendText(path: string, text: string): Promise<void> {
  return appendFile(path, text, { mode: 0o600, flag });
}
