/** Warns, when somebody gets to read a folder, of the files that only its trash and version history still hold. */

import { purgeCommandFor } from "../../../client/display/purge-command.ts";
import { DepositoProblem } from "../../../client/index.ts";
import type { Session } from "../../session.ts";

export async function warnOfLeftBehind(session: Session, prefixes: readonly string[]): Promise<void> {
  const { output, signal } = session;
  const texts = output.texts.users.leftBehind;
  // Nothing is hidden from whoever may read all files, and the advice would empty every trash.
  for (const prefix of prefixes.filter((each) => each !== "")) {
    // The right has been given by now, so a refusal of the check must not make the command look failed.
    const { names, isComplete } = await session
      .client()
      .versions.sampleLeftBehind({ prefix, signal })
      .catch((error: unknown) =>
        error instanceof DepositoProblem ? { names: [], isComplete: false } : Promise.reject(error),
      );
    const [example] = names;
    if (example === undefined && isComplete) continue;
    const message =
      example === undefined
        ? texts.unchecked(prefix)
        : `${texts.found(prefix, example)} ${texts.advice(purgeCommandFor(prefix))}`;
    output.warning({ warning: "leftBehind", folder: prefix, names, isComplete }, message);
  }
}
